package main

import (
	"bufio"
	"context"
	"crypto/tls"
	"crypto/x509"
	"log"
	"os"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/config"
	"github.com/aws/aws-sdk-go-v2/service/sts"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl/oauth"
)

func main() {
	ctx := context.Background()
	awsConfig, err := config.LoadDefaultConfig(ctx, config.WithRegion("eu-west-1"))
	check(err)
	tokens := sts.NewFromConfig(awsConfig)
	role := oauth.Oauth(func(ctx context.Context) (oauth.Auth, error) {
		response, err := tokens.GetWebIdentityToken(ctx, &sts.GetWebIdentityTokenInput{
			Audience: []string{"events"}, SigningAlgorithm: aws.String("RS256")})
		if err != nil {
			return oauth.Auth{}, err
		}
		return oauth.Auth{Token: *response.WebIdentityToken}, nil
	})

	ca, err := os.ReadFile("ca.crt")
	check(err)
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(ca)
	client, err := kgo.NewClient(kgo.SeedBrokers("b1.millrace.internal:9092"),
		kgo.DialTLSConfig(&tls.Config{RootCAs: roots}), kgo.SASL(role))
	check(err)
	defer client.Close()
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		check(client.ProduceSync(ctx, &kgo.Record{Topic: "orders", Value: lines.Bytes()}).FirstErr())
	}
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

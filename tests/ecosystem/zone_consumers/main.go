// Reads a topic from its beginning with a Go client's default settings, until it is killed.
//
//	zone_consumer franz-go|sarama|kafka-go ADDRESS TOPIC PARTITIONS
//
// Prints "record PARTITION OFFSET VALUE" for every record.
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"strconv"

	"github.com/IBM/sarama"
	"github.com/segmentio/kafka-go"
	"github.com/twmb/franz-go/pkg/kgo"
)

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func printRecord(partition int, offset int64, value []byte) {
	fmt.Printf("record %d %d %s\n", partition, offset, value)
}

func consumeWithFranzGo(address, topic string) {
	client := must(kgo.NewClient(kgo.SeedBrokers(address), kgo.ConsumeTopics(topic)))
	for {
		fetches := client.PollFetches(context.Background())
		fetches.EachError(func(_ string, _ int32, err error) { log.Fatal(err) })
		fetches.EachRecord(func(record *kgo.Record) { printRecord(int(record.Partition), record.Offset, record.Value) })
	}
}

func consumeWithSarama(address, topic string, partitions int) {
	consumer := must(sarama.NewConsumer([]string{address}, sarama.NewConfig()))
	for partition := range partitions {
		go func() {
			for message := range must(consumer.ConsumePartition(topic, int32(partition), sarama.OffsetOldest)).Messages() {
				printRecord(partition, message.Offset, message.Value)
			}
			log.Fatalf("Sarama closed the consumer of partition %d", partition)
		}()
	}
	select {}
}

func consumeWithKafkaGo(address, topic string, partitions int) {
	for partition := range partitions {
		go func() {
			reader := kafka.NewReader(kafka.ReaderConfig{Brokers: []string{address}, Topic: topic, Partition: partition})
			for {
				message := must(reader.ReadMessage(context.Background()))
				printRecord(partition, message.Offset, message.Value)
			}
		}()
	}
	select {}
}

func main() {
	client, address, topic, partitions := os.Args[1], os.Args[2], os.Args[3], must(strconv.Atoi(os.Args[4]))
	switch client {
	case "franz-go":
		consumeWithFranzGo(address, topic)
	case "sarama":
		consumeWithSarama(address, topic, partitions)
	case "kafka-go":
		consumeWithKafkaGo(address, topic, partitions)
	default:
		log.Fatalf("no client named %s", client)
	}
}

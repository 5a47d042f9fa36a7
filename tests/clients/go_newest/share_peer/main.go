// tests/integration/peers/share_peer.py with franz-go; fetch.py builds it:  share_peer ADDRESSES GROUP TOPIC
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"os/signal"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

func note(event string, record *kgo.Record) {
	fmt.Printf("%s %d %d %d\n", event, record.Partition, record.Offset, record.DeliveryCount())
}

func outcomeOf(record *kgo.Record) (kgo.AckStatus, string) {
	switch string(record.Value) {
	case "reject":
		return kgo.AckReject, "rejected"
	case "release":
		return kgo.AckRelease, "released"
	}
	return kgo.AckAccept, "accepted"
}

func main() {
	// By partition: whether all acknowledgements since the last poll have succeeded.
	var mutex sync.Mutex
	confirmed := map[int32]bool{}
	client, err := kgo.NewClient(
		kgo.SeedBrokers(strings.Split(os.Args[1], ",")...), kgo.ShareGroup(os.Args[2]), kgo.ConsumeTopics(os.Args[3]),
		kgo.FetchMaxWait(200*time.Millisecond), kgo.MetadataMinAge(200*time.Millisecond),
		kgo.ShareAckCallback(func(_ *kgo.Client, results kgo.ShareAckResults) {
			mutex.Lock()
			defer mutex.Unlock()
			for _, result := range results {
				earlier, isKnown := confirmed[result.Partition]
				confirmed[result.Partition] = result.Err == nil && (earlier || !isKnown)
			}
		}))
	if err != nil {
		log.Fatal(err)
	}
	defer client.Close()
	running, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer stop()
	for running.Err() == nil {
		records := client.PollFetches(running).Records()
		for _, record := range records {
			note("got", record)
			status, _ := outcomeOf(record)
			record.Ack(status)
		}
		if err := client.FlushAcks(context.Background()); err != nil {
			log.Fatal(err)
		}
		mutex.Lock()
		for _, record := range records {
			if _, event := outcomeOf(record); confirmed[record.Partition] {
				note(event, record)
			}
		}
		clear(confirmed)
		mutex.Unlock()
	}
}

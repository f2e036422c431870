// A kafka-go group member for the live reset checker.
package main

import (
	"context"
	"os"
	"strings"
	"time"

	"github.com/segmentio/kafka-go"
)

func main() {
	interval := time.Second
	if given, isGiven := strings.CutPrefix(os.Args[len(os.Args)-1], "commit.interval="); isGiven {
		interval, _ = time.ParseDuration(given)
	}
	reader := kafka.NewReader(kafka.ReaderConfig{Brokers: brokers, GroupID: group, Topic: topic, CommitInterval: interval})
	for {
		record, err := reader.FetchMessage(context.Background())
		if err == nil {
			process(record.Partition, record.Offset, record.Value)
			err = reader.CommitMessages(context.Background(), record)
		}
		if err != nil {
			report(err)
		}
	}
}

// Reads logs with kafka-go.
package main

import (
	"context"
	"time"

	"github.com/segmentio/kafka-go"
)

func main() {
	for _, topic := range topics {
		config := kafka.ReaderConfig{Brokers: brokers, Topic: topic, MaxBytes: maxBytes, MaxWait: time.Second}
		if isCommitted {
			config.IsolationLevel = kafka.ReadCommitted
		}
		go read(kafka.NewReader(config))
	}
	select {}
}

func read(reader *kafka.Reader) {
	for {
		record, err := reader.ReadMessage(context.Background())
		if err != nil {
			panic(err)
		}
		printRecord(record.Topic, record.Offset, record.Key, record.Value)
	}
}

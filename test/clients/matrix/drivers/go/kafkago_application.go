// A kafka-go producer and consumer for the failover measurement, with the error handling of its README.
package main

import (
	"context"
	"time"

	"github.com/segmentio/kafka-go"
)

// Whether to use the settings that docs/start/clients.md recommends.
var isTuned = library == "kafka-go-tuned"

func newProducer() func([]byte) error {
	writer := &kafka.Writer{Addr: kafka.TCP(brokers...), Topic: topic}
	if isTuned {
		writer.RequiredAcks = kafka.RequireAll
	}
	return func(id []byte) error {
		return writer.WriteMessages(context.Background(), kafka.Message{Key: id, Value: id})
	}
}

func consume() {
	config := kafka.ReaderConfig{Brokers: brokers, GroupID: group, Topic: topic}
	if isTuned {
		config.CommitInterval = time.Second
	}
	reader := kafka.NewReader(config)
	for {
		record := must(reader.ReadMessage(context.Background()))
		process(record.Partition, record.Offset, record.Value)
	}
}

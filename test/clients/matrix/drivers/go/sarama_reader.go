// Reads logs with sarama.
package main

import "github.com/IBM/sarama"

func main() {
	config := sarama.NewConfig()
	config.Consumer.Fetch.Default = int32(maxBytes)
	if isCommitted {
		config.Consumer.IsolationLevel = sarama.ReadCommitted
	}
	consumer, err := sarama.NewConsumer(brokers, config)
	if err != nil {
		panic(err)
	}
	for _, topic := range topics {
		partition, err := consumer.ConsumePartition(topic, 0, sarama.OffsetOldest)
		if err != nil {
			panic(err)
		}
		go func() {
			for record := range partition.Messages() {
				printRecord(record.Topic, record.Offset, record.Key, record.Value)
			}
		}()
	}
	select {}
}

// Produces until it is killed, for telemetry.ts. Arguments: bootstrap servers and a topic.
package main

import (
	"context"
	"os"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

func main() {
	client, err := kgo.NewClient(kgo.SeedBrokers(strings.Split(os.Args[1], ",")...), kgo.ClientID("franz-producer"))
	if err != nil {
		panic(err)
	}
	for {
		client.ProduceSync(context.Background(), &kgo.Record{Topic: os.Args[2], Value: []byte("hello")})
		time.Sleep(200 * time.Millisecond)
	}
}

// Starts the image through Testcontainers for Go. test/containers/testcontainers.ts describes the arguments and the output.
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"os/exec"
	"time"

	"github.com/testcontainers/testcontainers-go"
	"github.com/testcontainers/testcontainers-go/modules/kafka"
)

func main() {
	if err := check("kafka.Run"); err != nil {
		log.Fatal(err)
	}
	if err := check("kafka.Run with a cluster id", kafka.WithClusterID("test-cluster")); err != nil {
		log.Fatal(err)
	}
}

func check(name string, options ...testcontainers.ContainerCustomizer) error {
	ctx := context.Background()
	start := time.Now()
	container, err := kafka.Run(ctx, os.Args[1], options...)
	defer testcontainers.TerminateContainer(container, testcontainers.StopTimeout(0))
	if err != nil {
		return err
	}
	elapsed := time.Since(start)
	brokers, err := container.Brokers(ctx)
	if err != nil {
		return err
	}
	client := exec.Command(os.Args[2], append(os.Args[3:], brokers[0])...)
	client.Stderr = os.Stderr
	if err := client.Run(); err != nil {
		return err
	}
	fmt.Printf("%s\t%d\n", name, elapsed.Milliseconds())
	return nil
}

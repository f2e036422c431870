// The part of the failover applications that all Go clients share. ../../../failover/libraries.ts describes the arguments and the
// output.
package main

import (
	"bufio"
	"fmt"
	"os"
	"strings"
)

var brokers, topic, group, library, role = strings.Split(os.Args[1], ","), os.Args[2], os.Args[3], os.Args[4], os.Args[5]

func main() {
	if role == "consumer" {
		consume()
		return
	}
	send := newProducer()
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		go func(id string) {
			if err := send([]byte(id)); err != nil {
				fmt.Println("failed", id, err)
			} else {
				fmt.Println("sent", id)
			}
		}(lines.Text())
	}
}

func process(partition int, offset int64, value []byte) {
	fmt.Println("record", partition, offset, string(value))
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

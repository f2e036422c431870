// The part of the log readers that all Go clients share. ../../../log-kinds/readers.ts describes the arguments and the output.
package main

import (
	"fmt"
	"os"
	"strconv"
	"strings"
)

var brokers, topics = strings.Split(os.Args[1], ","), strings.Split(os.Args[2], ",")
var isCommitted = os.Args[5] == "read_committed"
var maxBytes, _ = strconv.Atoi(os.Args[6])

func printRecord(topic string, offset int64, key []byte, value []byte) {
	fmt.Printf("record %s %d %s %s\n", topic, offset, key, value)
}

// The part of the franz-go driver for versions that support server-side assignment.
package main

import "github.com/twmb/franz-go/pkg/kgo"

func init() {
	serverSide = []kgo.Opt{kgo.ServerSideBalancer(), kgo.Balancers(kgo.RangeBalancer())}
}

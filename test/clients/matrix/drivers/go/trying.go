// Shared code for the Go drivers: parses the arguments, prints one JSON line per feature, and waits for conditions.
package main

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"sort"
	"strings"
	"time"
)

const (
	patience = 30 * time.Second
	firstMs  = 1_700_000_000_000
)

var bootstrap = strings.Split(os.Args[1], ",")

// trusted is the TLS config for a secure cluster (--secure), or nil.
func trusted() *tls.Config {
	text, err := os.ReadFile(os.Getenv("MATRIX_CA"))
	if err != nil {
		return nil
	}
	authorities := x509.NewCertPool()
	authorities.AppendCertsFromPEM(text)
	return &tls.Config{RootCAs: authorities}
}

// errAbsent means that this client version does not have the feature.
var errAbsent = errors.New("not in this version")

// errUntested means that the driver has no test for the feature.
var errUntested = errors.New("not tested")

type features map[string]func(name string) error

func try(all features) {
	for _, name := range os.Args[3:] {
		var outcome any = "works"
		feature := all[name]
		err := errUntested
		if feature != nil {
			err = guarded(feature, os.Args[2]+"-"+name)
		}
		if errors.Is(err, errAbsent) || errors.Is(err, errUntested) {
			outcome = map[string]string{"absent": err.Error()}
		} else if err != nil {
			outcome = map[string]string{"fails": err.Error()}
		}
		line, _ := json.Marshal(map[string]any{"feature": name, "outcome": outcome})
		fmt.Println(string(line))
	}
	os.Exit(0)
}

func guarded(feature func(string) error, name string) (err error) {
	defer func() {
		if problem := recover(); problem != nil {
			err = fmt.Errorf("panic: %v", problem)
		}
	}()
	return feature(name)
}

func until(what string, isDone func() (bool, error)) error {
	deadline := time.Now().Add(patience)
	for {
		done, err := isDone()
		if done || err != nil {
			return err
		}
		if time.Now().After(deadline) {
			return fmt.Errorf("waited %v for %s", patience, what)
		}
		time.Sleep(10 * time.Millisecond)
	}
}

func expect(what string, isSo bool) error {
	if isSo {
		return nil
	}
	return errors.New("expected " + what)
}

// first returns the first error of several steps.
func first(steps ...func() error) error {
	for _, step := range steps {
		if err := step(); err != nil {
			return err
		}
	}
	return nil
}

func hundredValues() []string {
	values := make([]string, 100)
	for i := range values {
		values[i] = fmt.Sprint(i, ":", strings.Repeat("jackdaw ", 50))
	}
	return values
}

// round returns one value for each of four partitions.
func round(name string) []string {
	values := make([]string, 4)
	for i := range values {
		values[i] = fmt.Sprintf("%s-%d", name, i)
	}
	return values
}

func sameSet(one, other []string) bool {
	one, other = append([]string{}, one...), append([]string{}, other...)
	sort.Strings(one)
	sort.Strings(other)
	return strings.Join(one, "\n") == strings.Join(other, "\n")
}

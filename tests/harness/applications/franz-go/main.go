// The application of ../__init__.py with franz-go.
package main

import (
	"bufio"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"log"
	"os"
	"strings"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
)

var (
	brokers, name = strings.Split(os.Args[1], ","), os.Args[2]
	input         = bufio.NewReader(os.Stdin)
	forever       = context.Background()
)

func main() {
	go keepRunning("consumer", consume)
	go keepRunning("copy", copyLedger)
	keepRunning("producer", produce)
}

func keepRunning(name string, part func() error) {
	for ; ; time.Sleep(time.Second) {
		fmt.Println("error", name, describe(part()))
	}
}

func describe(err error) string { return strings.ReplaceAll(err.Error(), "\n", " ") }

// nextLine ends the program at the end of its input.
func nextLine() (topic string, partition int32, value string) {
	if _, err := fmt.Fscanln(input, &topic, &partition, &value); err != nil {
		os.Exit(0)
	}
	return
}

// trust returns nil if the program does not use TLS.
func trust() *tls.Config {
	if len(os.Args) < 4 {
		return nil
	}
	authority, err := os.ReadFile(os.Args[3])
	if err != nil {
		log.Fatal(err)
	}
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(authority)
	return &tls.Config{RootCAs: roots}
}

func options(more ...kgo.Opt) []kgo.Opt {
	now := func() string { return time.Now().Format("15:04:05.000 ") }
	return append(more, kgo.SeedBrokers(brokers...), kgo.DialTLSConfig(trust()),
		kgo.WithLogger(kgo.BasicLogger(os.Stderr, kgo.LogLevelWarn, now)), kgo.RecordPartitioner(kgo.ManualPartitioner()),
		kgo.FetchIsolationLevel(kgo.ReadCommitted()),
		kgo.ProducerBatchCompression(kgo.NoCompression())) // KafkaJS cannot read the default, Snappy
}

// A producer is beyond repair if a broker has refused its producer id for good.
func fatalError(client *kgo.Client) error {
	_, _, err := client.ProducerID(forever)
	if refusal, ok := errors.AsType[*kerr.Error](err); ok && !refusal.Retriable {
		return err
	}
	return nil
}

func produce() error {
	client, err := kgo.NewClient(options()...)
	if err != nil {
		return err
	}
	defer client.Close()
	var hasFailed atomic.Bool
	for {
		topic, partition, value := nextLine()
		client.Produce(forever, &kgo.Record{Topic: topic, Partition: partition, Value: []byte(value)}, func(record *kgo.Record, err error) {
			if err == nil {
				fmt.Println("acked", topic, partition, record.Offset, value)
			} else {
				fmt.Println("failed", topic, partition, value, describe(err))
				hasFailed.Store(true)
			}
		})
		if hasFailed.Swap(false) {
			if err := fatalError(client); err != nil {
				return err
			}
		}
	}
}

// poll returns only the errors for which Fetches.Errors advises a new client.
func poll(client *kgo.Client) (records []*kgo.Record, fatal error) {
	fetches := client.PollFetches(forever)
	fetches.EachError(func(topic string, partition int32, err error) {
		log.Println("poll:", topic, partition, err)
		_, rejoins := errors.AsType[*kgo.ErrGroupSession](err)
		if refusal, ok := errors.AsType[*kerr.Error](err); ok && !refusal.Retriable && !rejoins {
			fatal = err
		}
	})
	return fetches.Records(), fatal
}

func consume() error {
	client, err := kgo.NewClient(options(kgo.ConsumerGroup(name), kgo.ConsumeTopics("wide", "copy-"+name))...)
	if err != nil {
		return err
	}
	defer client.Close()
	for err == nil {
		var records []*kgo.Record
		records, err = poll(client)
		for _, record := range records {
			fmt.Println("read", record.Topic, record.Partition, record.Offset, string(record.Value))
		}
	}
	return err
}

// The session commits the offsets of all polled records with the transaction. After a rebalance, it aborts instead.
func transact(session *kgo.GroupTransactSession, end kgo.TransactionEndTry, records ...*kgo.Record) error {
	if err := session.Begin(); err != nil {
		return err
	}
	var copies []*kgo.Record
	for _, record := range records {
		copies = append(copies, &kgo.Record{Topic: "copy-" + name, Partition: record.Partition, Value: record.Value})
	}
	if err := session.ProduceSync(forever, copies...).FirstErr(); err != nil {
		return err
	}
	committed, err := session.End(forever, end)
	if err == nil && end == kgo.TryCommit && !committed {
		return errors.New("the library aborted the transaction, because of a rebalance or a refused commit of offsets")
	}
	return err
}

func copyLedger() error {
	session, err := kgo.NewGroupTransactSession(options(kgo.TransactionalID(name+"-copy"), kgo.ConsumerGroup(name+"-copy"))...)
	if err != nil {
		return err
	}
	defer session.Close()
	if _, _, err := session.Client().ProducerID(forever); err != nil {
		return err
	}
	session.Client().AddConsumeTopics("ledger")
	for count := 1; ; time.Sleep(time.Second) {
		records, err := poll(session.Client())
		if err != nil {
			return err
		}
		if len(records) == 0 {
			continue
		}
		if err := transact(session, kgo.TryCommit, records...); err != nil {
			return err
		}
		// An abort rewinds the session to the committed offsets, so it must not come between a poll and its commit.
		if count++; count%5 == 0 {
			if err := transact(session, kgo.TryAbort, &kgo.Record{Partition: records[0].Partition, Value: []byte("aborted")}); err != nil {
				return err
			}
			fmt.Println("aborted")
		}
	}
}

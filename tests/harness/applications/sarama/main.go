// The application of ../__init__.py with Sarama.
package main

import (
	"bufio"
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"
	"log"
	"os"
	"strings"
	"time"

	"github.com/IBM/sarama"
)

var (
	brokers, name = strings.Split(os.Args[1], ","), os.Args[2]
	input         = bufio.NewReader(os.Stdin)
)

func main() {
	log.SetFlags(log.Ltime | log.Lmicroseconds)
	sarama.Logger, sarama.DebugLogger = log.Default(), log.New(io.Discard, "", 0)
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

func settings() *sarama.Config {
	config := sarama.NewConfig()
	config.Net.TLS.Config = trust()
	config.Net.TLS.Enable = config.Net.TLS.Config != nil
	config.Metadata.AllowAutoTopicCreation = false
	config.Consumer.IsolationLevel = sarama.ReadCommitted
	config.Consumer.Offsets.Initial = sarama.OffsetOldest
	return config
}

func producerSettings() *sarama.Config {
	config := settings()
	config.Producer.Idempotent, config.Producer.RequiredAcks, config.Net.MaxOpenRequests = true, sarama.WaitForAll, 1
	config.Producer.Partitioner = sarama.NewManualPartitioner
	config.Producer.Return.Successes = true
	return config
}

// Without transactions, Sarama has no fatal errors. It begins a new producer epoch after a failed record.
func produce() error {
	config := producerSettings()
	// A record also fails if the search for its leader runs out of retries.
	config.Producer.Retry.Max = int(2 * time.Minute / config.Producer.Retry.Backoff)
	config.Metadata.Retry.Max = int(2 * time.Minute / config.Metadata.Retry.Backoff)
	producer, err := sarama.NewAsyncProducer(brokers, config)
	if err != nil {
		return err
	}
	go func() {
		for {
			select {
			case record := <-producer.Successes():
				fmt.Println("acked", record.Topic, record.Partition, record.Offset, record.Value)
			case failure := <-producer.Errors():
				fmt.Println("failed", failure.Msg.Topic, failure.Msg.Partition, failure.Msg.Value, describe(failure.Err))
			}
		}
	}()
	for {
		topic, partition, value := nextLine()
		producer.Input() <- &sarama.ProducerMessage{Topic: topic, Partition: partition, Value: sarama.StringEncoder(value)}
	}
}

// A handler is called for each record, by one goroutine for each partition.
type handler func(sarama.ConsumerGroupSession, *sarama.ConsumerMessage)

func (handler) Setup(sarama.ConsumerGroupSession) error   { return nil }
func (handler) Cleanup(sarama.ConsumerGroupSession) error { return nil }
func (handle handler) ConsumeClaim(session sarama.ConsumerGroupSession, claim sarama.ConsumerGroupClaim) error {
	for {
		select {
		case record, isOpen := <-claim.Messages():
			if !isOpen {
				return nil
			}
			handle(session, record)
		case <-session.Context().Done():
			return nil
		}
	}
}

// Consume returns nil at each rebalance, and must then be called again.
func read(ctx context.Context, config *sarama.Config, id string, topics []string, handle handler) error {
	// After a rebalance, heartbeats queue behind two ListOffsets requests for each partition. With the default of 10 seconds,
	// a busy broker expels the consumer every time, before it has read anything.
	config.Consumer.Group.Session.Timeout = 45 * time.Second
	config.Net.ReadTimeout = 65 * time.Second // JoinGroup waits until the session of a lost member has expired
	group, err := sarama.NewConsumerGroup(brokers, id, config)
	if err != nil {
		return err
	}
	defer group.Close()
	for err == nil && ctx.Err() == nil {
		err = group.Consume(ctx, topics, handle)
	}
	return err
}

func consume() error {
	return read(context.Background(), settings(), name, []string{"wide", "copy-" + name},
		func(session sarama.ConsumerGroupSession, record *sarama.ConsumerMessage) {
			fmt.Println("read", record.Topic, record.Partition, record.Offset, string(record.Value))
			session.MarkMessage(record, "")
		})
}

func writeAndAbort(producer sarama.SyncProducer, partition int32) error {
	if err := producer.BeginTxn(); err != nil {
		return err
	}
	record := &sarama.ProducerMessage{Topic: "copy-" + name, Partition: partition, Value: sarama.StringEncoder("aborted")}
	if _, _, err := producer.SendMessage(record); err != nil {
		return err
	}
	return producer.AbortTxn()
}

func commit(producer sarama.SyncProducer, records []*sarama.ConsumerMessage) error {
	if err := producer.BeginTxn(); err != nil {
		return err
	}
	var copies []*sarama.ProducerMessage
	for _, record := range records {
		copies = append(copies, &sarama.ProducerMessage{Topic: "copy-" + name, Partition: record.Partition, Value: sarama.ByteEncoder(record.Value)})
		if err := producer.AddMessageToTxn(record, name+"-copy", nil); err != nil {
			return err
		}
	}
	if err := producer.SendMessages(copies); err != nil {
		if failures, ok := err.(sarama.ProducerErrors); ok {
			return failures[0] // the text of the list has only its length
		}
		return err
	}
	return producer.CommitTxn()
}

// The copy keeps the default retries, because Sarama spends all of them even on a transaction that has expired.
func copyLedger() error {
	writing, reading := producerSettings(), settings()
	writing.Producer.Transaction.ID, reading.Consumer.Offsets.AutoCommit.Enable = name+"-copy", false
	producer, err := sarama.NewSyncProducer(brokers, writing)
	if err != nil {
		return err
	}
	defer producer.Close()

	arrived, ended := make(chan *sarama.ConsumerMessage, 5000), make(chan error, 1)
	ctx, cancel := context.WithCancel(context.Background())
	defer func() { cancel(); <-ended }()
	go func() {
		defer close(ended)
		ended <- read(ctx, reading, name+"-copy", []string{"ledger"}, func(_ sarama.ConsumerGroupSession, record *sarama.ConsumerMessage) {
			select {
			case arrived <- record:
			case <-ctx.Done():
			}
		})
	}()

	next := map[int32]int64{} // After a rebalance, the records that were not yet committed arrive again.
	for count := 1; len(ended) == 0; time.Sleep(time.Second) {
		var records []*sarama.ConsumerMessage
		for range len(arrived) {
			if record := <-arrived; record.Offset >= next[record.Partition] {
				records, next[record.Partition] = append(records, record), record.Offset+1
			}
		}
		if len(records) == 0 {
			continue
		}
		if count++; count%5 == 0 {
			if err := writeAndAbort(producer, records[0].Partition); err != nil {
				return err
			}
			fmt.Println("aborted")
		}
		if err := commit(producer, records); err != nil {
			return err
		}
	}
	return <-ended
}

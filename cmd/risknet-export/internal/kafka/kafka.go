// Package kafka sends rows as JSON to one topic for each table, keyed by the payment.
package kafka

import (
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/risknet/risknet/cmd/risknet-export/internal/rows"
	"github.com/risknet/risknet/token"
)

// connectTimeout is how long Open waits for a broker.
const connectTimeout = 20 * time.Second

// Producer is a target of the export. It is not safe for concurrent use.
type Producer struct {
	client              *kgo.Client
	decisions, outcomes string // topics
	firstErr            atomic.Pointer[error]
}

// Open connects to the brokers, and verifies that the topics exist.
func Open(ctx context.Context, c *Config, log *slog.Logger) (*Producer, error) {
	options, err := c.clientOptions(log)
	if err != nil {
		return nil, err
	}
	client, err := kgo.NewClient(options...)
	if err != nil {
		return nil, fmt.Errorf("kafka: %w; write the brokers as HOST:PORT,HOST:PORT", err)
	}
	p := &Producer{client: client, decisions: c.Topics + "." + rows.DecisionsTable, outcomes: c.Topics + "." + rows.OutcomesTable}
	if err := p.verifyTopics(ctx); err != nil {
		client.Close()
		return nil, err
	}
	return p, nil
}

// verifyTopics creates no topic, because its owner must choose how many copies it has and who may read it.
func (p *Producer) verifyTopics(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, connectTimeout)
	defer cancel()
	if err := p.client.Ping(ctx); err != nil {
		return explainConnection(err)
	}
	request := kmsg.NewPtrMetadataRequest()
	request.Topics = []kmsg.MetadataRequestTopic{{Topic: &p.decisions}, {Topic: &p.outcomes}}
	response, err := request.RequestWith(ctx, p.client)
	if err != nil {
		return explainConnection(err)
	}
	for _, topic := range response.Topics {
		switch topic.ErrorCode {
		case kerr.UnknownTopicOrPartition.Code, kerr.InvalidTopicException.Code:
			return fmt.Errorf("kafka-topics: the broker lacks a topic; create %s and %s", p.decisions, p.outcomes)
		case kerr.TopicAuthorizationFailed.Code:
			return fmt.Errorf("kafka-user: the broker refuses a topic; allow this user to write %s and %s", p.decisions, p.outcomes)
		}
	}
	return nil
}

// Write queues rows. It waits while the queue is full.
func (p *Producer) Write(ctx context.Context, batch rows.Batch) error {
	for i := range batch.Decisions {
		d := &batch.Decisions[i]
		if err := p.send(ctx, p.decisions, paymentKey(d.TransactionID, d.ID), d); err != nil {
			return err
		}
	}
	for i := range batch.Outcomes {
		o := &batch.Outcomes[i]
		if err := p.send(ctx, p.outcomes, paymentKey(o.TransactionID, o.DecisionID), o); err != nil {
			return err
		}
	}
	return nil
}

// paymentKey is the decision's id if the payment has none. Otherwise all such payments would share one partition.
func paymentKey(transactionID, decisionID string) []byte {
	if transactionID == "" || token.IsMissingNumber(transactionID) {
		return []byte(decisionID)
	}
	return []byte(transactionID)
}

func (p *Producer) send(ctx context.Context, topic string, key []byte, row any) error {
	value, err := json.Marshal(row)
	if err != nil {
		return err
	}
	p.client.Produce(ctx, &kgo.Record{Topic: topic, Key: key, Value: value}, p.noteResult)
	return p.failure()
}

func (p *Producer) noteResult(record *kgo.Record, err error) {
	if err != nil {
		err = fmt.Errorf("kafka: a row has not reached the topic %s: %w", record.Topic, err)
		p.firstErr.CompareAndSwap(nil, &err)
	}
}

func (p *Producer) failure() error {
	if err := p.firstErr.Load(); err != nil {
		return *err
	}
	return nil
}

// Commit waits until all replicas in sync have the rows. While the brokers are down, that lasts until ctx ends.
func (p *Producer) Commit(ctx context.Context) error {
	if err := p.client.Flush(ctx); err != nil {
		return fmt.Errorf("kafka: %w", err)
	}
	return p.failure()
}

// Close drops the queued rows.
func (p *Producer) Close() error {
	p.client.Close()
	return nil
}

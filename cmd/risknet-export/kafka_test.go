//go:build warehouse

package main

import (
	"bufio"
	"bytes"
	"crypto/rand"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/cmd/risknet-export/internal/export"
	"github.com/risknet/risknet/cmd/risknet-export/internal/kafka"
	"github.com/risknet/risknet/cmd/risknet-export/internal/rows"
	"github.com/risknet/risknet/internal/testkit/await"
	"github.com/risknet/risknet/internal/testkit/installed"
)

// The broker's disk outlasts a kill, so one copy of each topic is enough.
const brokerSettings = `process.roles=broker,controller
node.id=1
controller.quorum.voters=1@%[3]s
controller.listener.names=CONTROLLER
listeners=SASL_SSL://%[1]s,PLAINTEXT://%[2]s,CONTROLLER://%[3]s
advertised.listeners=SASL_SSL://%[1]s,PLAINTEXT://%[2]s
listener.security.protocol.map=SASL_SSL:SASL_SSL,PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT
log.dirs=kafka
auto.create.topics.enable=false
offsets.topic.replication.factor=1
offsets.topic.num.partitions=1
group.initial.rebalance.delay.ms=0
broker.session.timeout.ms=3000
broker.heartbeat.interval.ms=500
ssl.keystore.type=PEM
ssl.keystore.location=broker.pem
authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer
super.users=User:ANONYMOUS
sasl.enabled.mechanisms=SCRAM-SHA-256,SCRAM-SHA-512,PLAIN
listener.name.sasl_ssl.plain.sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required user_risknet="open sesame";
listener.name.sasl_ssl.scram-sha-256.sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required;
listener.name.sasl_ssl.scram-sha-512.sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required;
`

const partitions = 3

type broker struct {
	*network
	libraries     string
	secure, plain string // addresses
	admin         *kgo.Client
	process       process
	topics        []string // the pair that messages and consume read
}

func (b *broker) java(class string, args ...string) *exec.Cmd {
	cmd := exec.Command("java", append([]string{"-Xmx1g", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-cp", b.libraries + "/*", class}, args...)...)
	cmd.Dir = b.dir
	return cmd
}

func (b *broker) run(cmd *exec.Cmd) {
	b.t.Helper()
	cmd.Dir = b.dir
	if out, err := cmd.CombinedOutput(); err != nil {
		b.t.Fatalf("%v: %v\n%s", cmd.Args, err, out)
	}
}

func startBroker(n *network, libraries string) *broker {
	b := &broker{network: n, libraries: libraries, secure: freeAddress(), plain: freeAddress()}
	b.run(exec.Command("openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-subj", "/CN=broker",
		"-addext", "subjectAltName=IP:127.0.0.1", "-keyout", "broker.key", "-out", "kafka-ca.pem"))
	key, _ := pem.Decode(must(os.ReadFile(filepath.Join(n.dir, "broker.key"))))
	n.writeFile("broker.pem", string(pem.EncodeToMemory(key))+string(must(os.ReadFile(filepath.Join(n.dir, "kafka-ca.pem")))))
	n.writeFile("broker.properties", fmt.Sprintf(brokerSettings, b.secure, b.plain, freeAddress()))
	n.writeFile("password", "open sesame\r\n")
	b.run(b.java("kafka.tools.StorageTool", "format", "--config", "broker.properties", "--cluster-id", "cmlza25ldC10ZXN0LWlkMQ",
		"--add-scram", `SCRAM-SHA-512=[name=risknet,password="open sesame"]`, "--add-scram", `SCRAM-SHA-256=[name=risknet,password="open sesame"]`))
	b.admin = must(kgo.NewClient(kgo.SeedBrokers(b.plain)))
	n.t.Cleanup(b.admin.Close)
	b.start()
	b.allowWriting("missing")
	b.useNewTopics(1<<20, "risknet.decisions", "risknet.outcomes")
	return b
}

// allowWriting grants the only permission that the manual asks for.
func (b *broker) allowWriting(topic string) {
	request := kmsg.NewPtrCreateACLsRequest()
	request.Creations = []kmsg.CreateACLsRequestCreation{{
		ResourceType: kmsg.ACLResourceTypeTopic, ResourceName: topic, ResourcePatternType: kmsg.ACLResourcePatternTypeLiteral,
		Principal: "User:risknet", Host: "*", Operation: kmsg.ACLOperationWrite, PermissionType: kmsg.ACLPermissionTypeAllow,
	}}
	await.Condition(b.t, "the permission", func() bool {
		response, err := request.RequestWith(b.t.Context(), b.admin)
		return err == nil && response.Results[0].ErrorCode == 0
	})
}

// useNewTopics creates topics with a size limit for batches.
func (b *broker) useNewTopics(maxBytes int, topics ...string) {
	b.topics = topics
	create := kmsg.NewPtrCreateTopicsRequest()
	for _, topic := range topics {
		b.allowWriting(topic) // the broker applies changes in order, so this is in force once the topic exists
		create.Topics = append(create.Topics, kmsg.CreateTopicsRequestTopic{
			Topic: topic, NumPartitions: partitions, ReplicationFactor: 1,
			Configs: []kmsg.CreateTopicsRequestTopicConfig{{Name: "max.message.bytes", Value: new(fmt.Sprint(maxBytes))}},
		})
	}
	await.Condition(b.t, "the topics", func() bool {
		_, _ = create.RequestWith(b.t.Context(), b.admin) // the offsets tell whether it has worked
		return b.messages() == 0
	})
}

func (b *broker) start() { b.process = start(b.t, b.java("kafka.Kafka", "broker.properties")) }

// messages returns the number of messages in both topics, or -1.
func (b *broker) messages() (count int64) {
	request := kmsg.NewPtrListOffsetsRequest()
	for _, name := range b.topics {
		topic := kmsg.ListOffsetsRequestTopic{Topic: name}
		for i := range int32(partitions) {
			topic.Partitions = append(topic.Partitions, kmsg.ListOffsetsRequestTopicPartition{Partition: i, CurrentLeaderEpoch: -1, Timestamp: -1})
		}
		request.Topics = append(request.Topics, topic)
	}
	response, err := request.RequestWith(b.t.Context(), b.admin)
	if err != nil {
		return -1
	}
	for _, topic := range response.Topics {
		for _, p := range topic.Partitions {
			if p.ErrorCode != 0 {
				return -1
			}
			count += p.Offset
		}
	}
	return count
}

// flags returns those of the exporter. Later flags replace them.
func (b *broker) flags(more ...string) []string {
	return append([]string{"--dir", "position", "--kafka", b.secure, "--kafka-ca", "kafka-ca.pem",
		"--kafka-user", "risknet", "--kafka-password-file", "password"}, more...)
}

// consume reads all messages with Kafka's own consumer. It returns a line for each different record, as recorded does.
func (b *broker) consume() map[string]bool {
	var stderr bytes.Buffer
	count := b.messages()
	cmd := b.java("org.apache.kafka.tools.consumer.ConsoleConsumer", "--bootstrap-server", b.plain, "--include", strings.Join(b.topics, "|"),
		"--from-beginning", "--max-messages", fmt.Sprint(count), "--formatter-property", "print.key=true")
	cmd.Stderr = &stderr
	lines := bufio.NewScanner(must(cmd.StdoutPipe()))
	b.require(cmd.Start())
	records, byID := map[string]bool{}, map[string]string{}
	for lines.Scan() {
		key, value, _ := strings.Cut(lines.Text(), "\t")
		var row struct {
			ID, Advice, Result string
			DecisionID         string `json:"decision_id"`
			TransactionID      string `json:"transaction_id"`
		}
		err := json.Unmarshal([]byte(value), &row)
		if err != nil || key != row.TransactionID || strings.Contains(value, "secret-note") || strings.Contains(value, "0102/") {
			b.t.Fatalf("got the message %s: %v", lines.Text(), err)
		}
		record := row.ID + " " + row.Advice
		if row.Result != "" {
			record = row.DecisionID + " " + row.Result
		}
		if earlier, isRepeated := byID[row.ID]; isRepeated && earlier != record || !isRepeated && records[record] {
			b.t.Fatalf("the id %s does not identify the record %s", row.ID, record)
		}
		records[record], byID[row.ID] = true, record
	}
	if err := cmd.Wait(); err != nil {
		b.t.Fatalf("%v\n%s", err, &stderr)
	}
	b.t.Logf("Kafka has %d messages, of which %d are different", count, len(records))
	return records
}

// recorded returns a line for each decision and each outcome that a search at the nodes finds.
func (n *network) recorded() map[string]bool {
	records := map[string]bool{}
	must(n.client.Decisions(n.t.Context(), &apiv1.ListDecisionsRequest{Limit: 1e9}, func(page *apiv1.ListDecisionsResponse) error {
		if len(page.Unreachable) > 0 {
			return fmt.Errorf("%v did not answer", page.Unreachable)
		}
		for _, d := range page.Decisions {
			records[d.Id+" "+d.Answer.Advice] = true
			for _, o := range d.Outcomes {
				records[d.Id+" "+o.Result] = true
			}
		}
		return nil
	}))
	return records
}

func TestKafkaGetsEveryRecordThoughEachPartIsKilled(t *testing.T) {
	libraries := tool(t, "kafka")
	installed.Require(t, "java", "openssl")
	n := startNetwork(t)
	b := startBroker(n, libraries)
	exporter := start(t, n.command("risknet-export", b.flags("--every", "1m")...))
	quarter := *checks / 4
	// payUntilSent returns while the exporter is at work.
	payUntilSent := func(part int) {
		sent := b.messages()
		n.pay(part*quarter, (part+1)*quarter)
		await.Condition(t, "new messages", func() bool { return b.messages() > sent+int64(quarter) })
	}
	payUntilSent(0)
	exporter.end(syscall.SIGKILL)
	exporter = start(t, n.command("risknet-export", b.flags()...))

	payUntilSent(1)
	n.risknet("testnet", "kill", "--dir", "net", "--node", "n3")
	n.risknet("testnet", "restart", "--dir", "net", "--node", "n3")

	payUntilSent(2)
	b.process.end(syscall.SIGKILL)
	n.pay(3*quarter, 4*quarter)
	b.start()

	end := time.Now().UnixMilli()
	var saved map[string]export.Position
	await.Condition(t, "the end of both feeds", func() bool {
		saved = must(export.OpenPositions(filepath.Join(n.dir, "position/_export/kafka-risknet.json"))).All()
		return saved["n2"].CompleteUntilMs > end && saved["n3"].CompleteUntilMs > end
	})
	exporter.end(syscall.SIGTERM)
	if code := exporter.ProcessState.ExitCode(); code != exitDone {
		t.Errorf("got the exit code %d after SIGTERM", code)
	}
	isUnclean := func(gap export.Gap) bool { return gap.Cause == "unclean_stop" && gap.Perhaps }
	if !slices.ContainsFunc(saved["n3"].Gaps, isUnclean) || len(saved["n2"].Gaps) > 0 {
		t.Errorf("got the positions %+v, want an unclean stop of n3 alone", saved)
	}
	got, want := b.consume(), n.recorded()
	if !maps.Equal(got, want) || len(want) < 2**checks {
		t.Errorf("Kafka has %d records, and the nodes have %d others", len(got), len(want))
	}

	n.exportUntilNow(exitDone, b.flags("--kafka-mechanism", "scram-sha-256")...)
	n.writeFile("wrong", "guess")
	for want, flags := range map[string][]string{
		"kafka-user: SASL_AUTHENTICATION_FAILED":                        {"--kafka-password-file", "wrong"},
		"kafka-ca: ":                                                    {"--kafka-ca", "net/ca.pem"},
		"specify the PEM file of the CA that signed":                    {"--kafka-ca", "net/ca.pem", "--kafka-ca-only"},
		"allow this user to write other.decisions and other.outcomes\n": {"--kafka-topics", "other"},
		"create missing and risknet.outcomes\n":                         {"--kafka-topics", "missing,risknet.outcomes"},
	} {
		if _, out := n.exportUntilNow(exitFailed, b.flags(flags...)...); !strings.Contains(out, want) {
			t.Errorf("%v: got %q, want %q", flags, out, want)
		}
	}

	// These share the broker, which takes long to start.
	b.testManagedService(len(want))
	b.testRowLargerThanABatch()
}

// fetch returns all messages of the topics. It is quicker than consume, because it starts no JVM.
func (b *broker) fetch() (messages []*kgo.Record) {
	consumer := must(kgo.NewClient(kgo.SeedBrokers(b.plain), kgo.ConsumeTopics(b.topics...)))
	defer consumer.Close()
	ctx := await.Context(b.t)
	for count := b.messages(); int64(len(messages)) < count; {
		fetches := consumer.PollFetches(ctx)
		b.require(fetches.Err())
		messages = append(messages, fetches.Records()...)
	}
	return messages
}

// testManagedService sends a backlog under the restrictions of a cloud service.
func (b *broker) testManagedService(wantRows int) {
	b.useNewTopics(64_000, "risk_decisions", "risk_outcomes")
	otherName := strings.Replace(b.secure, "127.0.0.1", "localhost", 1) // not in the certificate
	flags := []string{"--dir", "position", "--kafka", otherName, "--kafka-ca", "kafka-ca.pem", "--kafka-topics", "risk_decisions,risk_outcomes",
		"--kafka-mechanism", "plain", "--kafka-user", "risknet", "--kafka-password-file", "password"}
	if _, out := b.exportUntilNow(exitFailed, flags...); !strings.Contains(out, "--kafka-ca-only") {
		b.t.Errorf("got %q for a wrong host name", out)
	}
	b.exportUntilNow(exitGaps, append(flags, "--kafka-ca-only")...) // n3 was killed
	ids := map[string]bool{}
	for _, message := range b.fetch() {
		var row struct{ ID, Time, Result string }
		b.require(json.Unmarshal(message.Value, &row))
		must(time.Parse("2006-01-02T15:04:05.000Z", row.Time))
		if isOutcome := row.Result != ""; isOutcome != (message.Topic == "risk_outcomes") {
			b.t.Fatalf("got %s in %s", message.Value, message.Topic)
		}
		if message.ProducerID != -1 {
			b.t.Fatal("got an idempotent write, for which Kafka 2.7 needs a further permission")
		}
		ids[row.ID] = true
	}
	if len(ids) != wantRows {
		b.t.Errorf("got %d different rows, want %d", len(ids), wantRows)
	}
}

// testRowLargerThanABatch sends a decision that thousands of rules have matched, between two others.
func (b *broker) testRowLargerThanABatch() {
	batch := rows.Batch{Decisions: []rows.Decision{{ID: "1", TransactionID: "T"}, {ID: "2", TransactionID: "T"}, {ID: "3", TransactionID: "T"}}}
	for range 4000 {
		batch.Decisions[1].Rules = append(batch.Decisions[1].Rules, rand.Text())
	}
	send := func() error {
		config := &kafka.Config{Brokers: []string{b.plain}, IsPlaintext: true, Topics: kafka.Topics{Decisions: b.topics[0], Outcomes: b.topics[1]}}
		ctx := await.Context(b.t)
		producer := must(kafka.Open(ctx, config, slog.New(slog.DiscardHandler)))
		defer producer.Close()
		return errors.Join(producer.Write(ctx, batch), producer.Commit(ctx))
	}
	if err := send(); err == nil || !strings.Contains(err.Error(), "raise the topic's max.message.bytes") {
		b.t.Errorf("got %v from a topic limited to 64 KB", err)
	}
	b.useNewTopics(1<<20, "large_decisions", "large_outcomes")
	b.require(send())
	var ids []string
	for _, message := range b.fetch() {
		var row struct{ ID string }
		b.require(json.Unmarshal(message.Value, &row))
		ids = append(ids, row.ID)
	}
	if !slices.Equal(ids, []string{"1", "2", "3"}) {
		b.t.Errorf("got the rows %v, want all three in order", ids)
	}
}

package kafka

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"strings"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl"
	"github.com/twmb/franz-go/pkg/sasl/plain"
	"github.com/twmb/franz-go/pkg/sasl/scram"
)

// The mechanisms of SASL.
const (
	ScramSHA256 = "SCRAM-SHA-256"
	ScramSHA512 = "SCRAM-SHA-512"
	Plain       = "PLAIN"
)

// Config says how to reach Kafka.
type Config struct {
	Brokers []string
	Topics  Topics
	// CA is a PEM file. Without it, the system's CAs verify the brokers.
	CA string
	// IsCAOnly accepts any certificate that CA has signed, whatever host it names.
	IsCAOnly    bool
	IsPlaintext bool
	// Without a User, there is no SASL.
	User, PasswordFile, Mechanism string
}

func (c *Config) clientOptions(log *slog.Logger) ([]kgo.Opt, error) {
	options := []kgo.Opt{
		kgo.SeedBrokers(c.Brokers...),
		kgo.ClientID("risknet-export"),
		kgo.WithLogger(&warningLogger{log: log}),
		kgo.RequiredAcks(kgo.AllISRAcks()),
		// Idempotent writes need a cluster permission on older brokers, and some cloud services lack them. Without
		// them, a retry can repeat rows, and only a single request in flight keeps the rows in order.
		kgo.DisableIdempotentWrite(),
		kgo.MaxProduceRequestsInflightPerBroker(1),
		kgo.DisableClientMetrics(),
	}
	if !c.IsPlaintext {
		roots, err := c.readCA()
		if err != nil {
			return nil, err
		}
		config := &tls.Config{RootCAs: roots, MinVersion: tls.VersionTLS12}
		if c.IsCAOnly {
			config.InsecureSkipVerify = true // VerifyConnection replaces the standard verification
			config.VerifyConnection = func(state tls.ConnectionState) error { return verifyChain(state.PeerCertificates, roots) }
		}
		options = append(options, kgo.DialTLSConfig(config))
	}
	if c.User != "" {
		mechanism, err := c.readPassword()
		if err != nil {
			return nil, err
		}
		options = append(options, kgo.SASL(mechanism))
	}
	return options, nil
}

// verifyChain verifies a broker's certificate as crypto/tls does, except for the host name. The chain is never empty.
func verifyChain(chain []*x509.Certificate, roots *x509.CertPool) error {
	intermediates := x509.NewCertPool()
	for _, certificate := range chain[1:] {
		intermediates.AddCert(certificate)
	}
	if _, err := chain[0].Verify(x509.VerifyOptions{Roots: roots, Intermediates: intermediates}); err != nil {
		return &tls.CertificateVerificationError{UnverifiedCertificates: chain, Err: err}
	}
	return nil
}

// readCA returns nil for the system's CAs.
func (c *Config) readCA() (roots *x509.CertPool, err error) {
	if c.CA == "" {
		return roots, nil
	}
	text, err := os.ReadFile(c.CA)
	if err != nil {
		return nil, fmt.Errorf("kafka-ca: %w; specify the PEM file of the brokers' CA", err)
	}
	roots = x509.NewCertPool()
	if !roots.AppendCertsFromPEM(text) {
		return nil, fmt.Errorf("kafka-ca: %s has no certificate in PEM; export a Java truststore with keytool -exportcert -rfc", c.CA)
	}
	return roots, nil
}

func (c *Config) readPassword() (sasl.Mechanism, error) {
	text, err := os.ReadFile(c.PasswordFile)
	if err != nil {
		return nil, fmt.Errorf("kafka-password-file: %w; specify a file that contains only the password", err)
	}
	password := strings.TrimPrefix(string(text), "\ufeff")
	auth := scram.Auth{User: c.User, Pass: strings.TrimRight(password, "\r\n")}
	if auth.Pass == "" {
		return nil, fmt.Errorf("kafka-password-file: %s is empty; write the password into it", c.PasswordFile)
	}
	switch c.Mechanism {
	case Plain:
		return plain.Auth{User: auth.User, Pass: auth.Pass}.AsMechanism(), nil
	case ScramSHA256:
		return auth.AsSha256Mechanism(), nil
	}
	return auth.AsSha512Mechanism(), nil
}

func explainConnection(err error) error {
	_, isUnverified := errors.AsType[*tls.CertificateVerificationError](err)
	_, isOtherHost := errors.AsType[x509.HostnameError](err)
	switch {
	case isOtherHost:
		return fmt.Errorf("kafka: %w; use the host names in the brokers' certificates, or --kafka-ca with --kafka-ca-only", err)
	case isUnverified:
		return fmt.Errorf("kafka-ca: %w; specify the PEM file of the CA that signed the brokers' certificates", err)
	case errors.Is(err, kerr.SaslAuthenticationFailed):
		return fmt.Errorf("kafka-user: %w; correct the user, the password or --kafka-mechanism", err)
	case errors.Is(err, kerr.UnsupportedSaslMechanism), errors.Is(err, kerr.IllegalSaslState):
		return fmt.Errorf("kafka-mechanism: %w; use a mechanism that the brokers offer", err)
	}
	return fmt.Errorf("kafka: no broker answers: %w; verify the addresses, and whether the brokers need --kafka-user or --kafka-plaintext", err)
}

// warningLogger passes on one of the client's warnings a minute. It repeats them while a broker is down.
type warningLogger struct {
	log    *slog.Logger
	lastAt atomic.Int64
}

func (*warningLogger) Level() kgo.LogLevel { return kgo.LogLevelWarn }

func (l *warningLogger) Log(_ kgo.LogLevel, message string, fields ...any) {
	minute := time.Now().Unix() / 60
	if l.lastAt.Swap(minute) != minute {
		l.log.Warn("kafka: "+message, fields...)
	}
}

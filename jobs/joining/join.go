package joining

import (
	"context"
	"crypto/x509"
	"encoding/json"
	"os"
	"path/filepath"

	"go.yaml.in/yaml/v3"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client/sealed"
	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/sys/durable"
	"github.com/risknet/risknet/node"
	"github.com/risknet/risknet/node/base/config"
)

// Welcome is a verified answer, with its request.
type Welcome struct {
	*Request
	// NetworkNodes and OwnNode are the ledger's records. [Welcome.Join] sets them for a new institution.
	NetworkNodes []*apiv1.Node
	OwnNode      *apiv1.Node
	// SealingStep is also set by [Welcome.Join].
	SealingStep SealingStep

	dir    Applicant
	answer answerBody
}

// Open unseals and verifies an answer. It changes nothing.
func (a Applicant) Open(answer Answer) (*Welcome, error) {
	key, err := os.ReadFile(a.Path(answerKeyFile))
	if err != nil {
		return nil, problem.Errorf("dir: %w; specify the directory in which the request was created", err)
	}
	w := &Welcome{dir: a}
	if w.Request, err = ReadRequest(a.RequestPath()); err != nil {
		return nil, err
	}
	text, err := sealed.Open(answer, key)
	if err != nil || json.Unmarshal(text, &w.answer) != nil || w.answer.Request != w.Fingerprint() {
		return nil, problem.Errorf("answer: does not match the request in %s; specify the directory in which the matching request was created", string(a))
	}
	if w.Certificates, err = parseCertificates(w.answer.Certificates); err != nil {
		return nil, err
	}
	for _, folder := range w.Kind.folders() {
		if path := a.Path(folder, "tls.key"); !exists(path) {
			return nil, problem.Errorf("dir: %s is missing; move the directories to their machines only after you have joined", path)
		}
	}
	return w, w.verifyCertificates(w.answer.CAs)
}

// ConfigPath returns the path of a new node's settings.
func (w *Welcome) ConfigPath() string { return w.dir.Path(w.Kind.folders()[0], "node.yaml") }

// ProfilePath returns the path of a new institution's profile.
func (w *Welcome) ProfilePath() string { return w.dir.Path(ProfileFolder, "profile.yaml") }

// Join sends a new institution's application, and then completes the folders. It keeps settings that exist.
func (w *Welcome) Join(ctx context.Context) error {
	if w.Kind == NewInstitution {
		if err := w.apply(ctx); err != nil {
			return err
		}
	}
	for i, folder := range w.Kind.folders() {
		if err := w.writeCertificate(w.dir.Path(folder), w.Certificates[i]); err != nil {
			return err
		}
	}
	if w.Kind == NewInstitution {
		if err := w.writeProfile(); err != nil {
			return err
		}
	}
	if w.Kind.HasNode() {
		return w.writeNode()
	}
	return nil
}

// writeCertificate keeps a certificate that was renewed since. All may read the files, so root can renew a
// service's.
func (w *Welcome) writeCertificate(dir string, certificate *x509.Certificate) error {
	path, public := filepath.Join(dir, "tls.pem"), durable.Replacement{Mode: 0o644}
	text, err := os.ReadFile(path)
	if durable.IsReadError(err) {
		return err
	}
	if old, _ := parseCertificates(text); len(old) > 0 && old[0].NotAfter.After(certificate.NotAfter) {
		return nil
	}
	if cas := filepath.Join(dir, "ca.pem"); !exists(cas) {
		if err := public.Write(cas, w.answer.CAs); err != nil {
			return err
		}
	}
	return public.Write(path, PEM(certificate))
}

func (w *Welcome) writeNode() error {
	cfg := config.Default()
	cfg.Name, cfg.ID = w.Terms().Node, w.derive("node").String()
	cfg.Network, cfg.Reporter = w.answer.Network, w.answer.Reporter
	cfg.TokenKeys, cfg.LogKey = "token.keys", "log.key"
	cfg.TLS = config.TLS{CA: "ca.pem", Certificate: "tls.pem", Key: "tls.key"}
	cfg.Listen.Raft, cfg.Listen.API, cfg.Listen.HTTP = identity.ListenAddresses(identity.IsLocalHost, w.Raft, w.API, w.HTTP)
	text, err := cfg.YAML()
	if err != nil {
		return err
	}
	if err := addLines(w.dir.Path(w.Kind.folders()[0], cfg.TokenKeys), w.answer.TokenKeys); err != nil {
		return err
	}
	return create(w.ConfigPath(), text)
}

func (w *Welcome) writeProfile() error {
	logKey, err := identity.LoadSigningKey(w.dir.logKeyPath(w.Kind))
	if err != nil {
		return err
	}
	text, err := yaml.Marshal(map[string]string{
		"endpoint": w.API, "http": w.HTTP, "log_key": node.LogVerifier(w.answer.Origin, logKey),
		"network": w.answer.Network, "institution": w.Terms().Institution, "reporter": w.answer.Reporter,
		"ca": "ca.pem", "certificate": "tls.pem", "key": "tls.key", "signing_key": signingKeyFile, "outbox": outboxFile,
	})
	if err != nil {
		return err
	}
	return create(w.ProfilePath(), text)
}

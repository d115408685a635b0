package enrol

import (
	"bytes"
	"crypto/hmac"
	"crypto/sha256"
	"crypto/tls"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
)

// The conversation, each message a big-endian u32 length and JSON:
//
//	joiner:  hello     proof of the secret
//	inviter: welcome   proof of the secret, and what is offered
//	joiner:  request   key to certify, log key, addresses
//	inviter: approved  the operator has approved; nothing is written yet
//	joiner:  ready     still connected; the keys are on disk
//	inviter: admission certificate, ids, token keys; the node's record is in the ledger
//	joiner:  written   the directory is complete
//
// Each message of the inviter can have an error instead. Then it is the last message.

// maxMessage is the largest size of a message. The longest message, an admission, has less than 4 KiB.
const maxMessage = 32 << 10

type hello struct {
	Proof []byte `json:"proof"`
}

type welcome struct {
	Error       string `json:"error,omitempty"`
	Proof       []byte `json:"proof,omitempty"`
	Network     string `json:"network,omitempty"` // its name
	Name        string `json:"name,omitempty"`
	Institution string `json:"institution,omitempty"`
	Suffrage    string `json:"suffrage,omitempty"`
}

type request struct {
	CSR          []byte `json:"csr"` // DER; its common name is the node's name
	LogKey       []byte `json:"log_key"`
	LogSignature []byte `json:"log_signature"` // by the log key, over the CSR
	Raft         string `json:"raft"`
	API          string `json:"api"`
	HTTP         string `json:"http"`
}

type statusMessage struct {
	Error string `json:"error,omitempty"`
	Word  string `json:"word,omitempty"`
}

type admission struct {
	Error       string     `json:"error,omitempty"`
	CA          []byte     `json:"ca,omitempty"`          // PEM
	Certificate []byte     `json:"certificate,omitempty"` // PEM
	Network     string     `json:"network,omitempty"`     // id, 64 hex digits
	Origin      string     `json:"origin,omitempty"`      // of the ledger
	Node        string     `json:"node,omitempty"`        // id, 32 hex digits
	TokenKeys   []tokenKey `json:"token_keys,omitempty"`
	// Reporter is only sent to joiners that offer reporterProtocol, because others refuse unknown
	// fields.
	Reporter string `json:"reporter,omitempty"` // reporting id, 32 hex digits
}

type tokenKey struct {
	Epoch  uint32 `json:"epoch"`
	Secret []byte `json:"secret"`
}

// reporterProtocol is a protocol name in the TLS handshake (ALPN). Joiners offer it and inviters accept
// it if they know the field Reporter. Programs of the first release do neither.
const reporterProtocol = "risknet-join-reporter"

const (
	statusApproved = "approved"
	statusReady    = "ready"
	statusWritten  = "written"
)

// fault returns the error that a message has instead of its content.
func (m *welcome) fault() string       { return m.Error }
func (m *statusMessage) fault() string { return m.Error }
func (m *admission) fault() string     { return m.Error }

func send(w io.Writer, message any) error {
	text, err := json.Marshal(message)
	if err != nil {
		return err
	}
	if len(text) > maxMessage {
		return fmt.Errorf("message: has %d bytes; at most %d are taken", len(text), maxMessage)
	}
	_, err = w.Write(append(binary.BigEndian.AppendUint32(nil, uint32(len(text))), text...))
	return err
}

// errProtocol is the error for an invalid message. Errors of the connection are others.
var errProtocol = errors.New("message: is not of this protocol; use the same version of risknet on both sides")

// receive reads one message, and refuses unknown fields.
func receive(r io.Reader, into any) error {
	var length [4]byte
	if _, err := io.ReadFull(r, length[:]); err != nil {
		return err
	}
	size := binary.BigEndian.Uint32(length[:])
	if size > maxMessage {
		return fmt.Errorf("%w (it announces %d bytes, at most %d are taken)", errProtocol, size, maxMessage)
	}
	text := make([]byte, size)
	if _, err := io.ReadFull(r, text); err != nil {
		return err
	}
	decoder := json.NewDecoder(bytes.NewReader(text))
	decoder.DisallowUnknownFields()
	if err := decoder.Decode(into); err != nil || decoder.More() {
		return errProtocol
	}
	return nil
}

// receiveOrError reads a message, or returns the error that the other side has sent instead. The text of the error is
// quoted, because a terminal will show it.
func receiveOrError(r io.Reader, into interface{ fault() string }) error {
	if err := receive(r, into); err != nil {
		return err
	}
	if text := into.fault(); text != "" {
		return fmt.Errorf("the other side answered: %q", text)
	}
	return nil
}

func expectStatus(r io.Reader, want string) error {
	var m statusMessage
	if err := receiveOrError(r, &m); err != nil {
		return err
	}
	if m.Word != want {
		return errProtocol
	}
	return nil
}

// newProof returns a proof that one side of this connection has the secret. It is not valid for another connection, and
// the other side cannot send it back as its own.
func newProof(conn *tls.Conn, secret [32]byte, side string) ([]byte, error) {
	state := conn.ConnectionState()
	exported, err := state.ExportKeyingMaterial("EXPORTER-risknet-join", nil, 32)
	if err != nil {
		return nil, err
	}
	mac := hmac.New(sha256.New, secret[:])
	mac.Write([]byte("risknet join 1 " + side))
	mac.Write(exported)
	return mac.Sum(nil), nil
}

// verifyProof compares a proof with the right one, in constant time.
func verifyProof(conn *tls.Conn, secret [32]byte, side string, other []byte) (bool, error) {
	want, err := newProof(conn, secret, side)
	return err == nil && hmac.Equal(want, other), err
}

const (
	sideJoiner  = "joiner"
	sideInviter = "inviter"
)

package joining

import (
	"encoding/pem"
	"fmt"

	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/settings"
)

// answerBody is sealed for the applicant.
type answerBody struct {
	Request      Fingerprint `json:"request"`
	CAs          []byte      `json:"cas"`
	Certificates []byte      `json:"certificates"`

	// These are only for a new node.
	Network   string `json:"network,omitempty"`
	Origin    string `json:"origin,omitempty"`
	Reporter  string `json:"reporter,omitempty"`
	TokenKeys string `json:"token_keys,omitempty"`

	// These are only for a new institution. The two commands are signed by the hub, for 24 hours.
	HubNodes    []string `json:"hub_nodes,omitempty"`
	Application []byte   `json:"application,omitempty"`
	Vetting     []byte   `json:"vetting,omitempty"`
}

// Answer is the sealed content of an answer file.
type Answer []byte

// ReadAnswer reads an answer file.
func ReadAnswer(path string) (Answer, error) {
	text, err := settings.ReadFile(path, settings.MaxBytes)
	if err != nil {
		return nil, fmt.Errorf("answer: %s: %w", path, err)
	}
	block, _ := pem.Decode(text)
	if block == nil || block.Type != answerBlock {
		return nil, problem.Errorf("answer: %s is not a response from the hub, or was damaged in transit; ask the hub to send the file as an attachment", path)
	}
	return block.Bytes, nil
}

// Text returns the answer's file.
func (a Answer) Text() []byte { return pem.EncodeToMemory(&pem.Block{Type: answerBlock, Bytes: a}) }

// Fingerprint is all that tells the applicant who has answered.
func (a Answer) Fingerprint() Fingerprint { return fingerprintOf(a) }

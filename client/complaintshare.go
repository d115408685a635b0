package client

import (
	"bytes"
	"encoding/json"
	"slices"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client/sealed"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
)

// DecryptedStep holds the decrypted content of one step of a complaint, or the decryption error.
type DecryptedStep struct {
	Words *ComplaintContent // the decrypted content; nil if the step has none
	Err   error
}

// sharedKeys is the content of a "share" step: the keys that decrypt earlier steps.
type sharedKeys struct {
	Keys [][]byte `json:"keys"`
}

// DecryptSteps decrypts the steps of a complaint. A step is readable if it was encrypted for one of
// the profile's keys, or if a later "share" step passes on its content key.
func (p *Profile) DecryptSteps(c *apiv1.Complaint) []DecryptedStep {
	privateKeys, err := p.sealingKeys()
	return decryptSteps(c, privateKeys, err)
}

func decryptSteps(c *apiv1.Complaint, privateKeys [][]byte, keysErr error) []DecryptedStep {
	steps, contentKeys := make([]DecryptedStep, len(c.Steps)), []([]byte){}
	for i, step := range slices.Backward(c.Steps) { // newest first, since a share unlocks earlier steps
		if len(step.Words) == 0 { // the step has no encrypted content
			continue
		}
		if keysErr != nil {
			steps[i].Err = keysErr
			continue
		}
		text, err := sealed.Open(step.Words, privateKeys...)
		for j := 0; j < len(contentKeys) && err != nil; j++ {
			if opened, openErr := sealed.OpenWith(step.Words, contentKeys[j]); openErr == nil {
				text, err = opened, nil
			}
		}
		if step.Act == risk.ShareKeys.String() {
			keys := &sharedKeys{}
			if err == nil && json.Unmarshal(text, keys) == nil {
				contentKeys = append(contentKeys, keys.Keys...)
			}
			continue // a share has no text, and may be for other readers
		}
		if steps[i].Err = err; err == nil {
			steps[i].Words, steps[i].Err = parseComplaintContent(text)
		}
	}
	return steps
}

func parseComplaintContent(text []byte) (*ComplaintContent, error) {
	content := &ComplaintContent{}
	if err := json.Unmarshal(text, content); err != nil {
		return nil, problem.Errorf("words: the text is in an unknown format; use a newer version of risknet")
	}
	return content, nil
}

// ErrNothingToShare means that the profile cannot decrypt any step of the complaint.
var ErrNothingToShare = problem.Errorf("complaint: none of your profile's sealing_keys can decrypt any text of this complaint")

// ShareContent returns the body of a "share" step that lets readers decrypt the complaint. It
// re-encrypts only the content keys, so the new readers see the original, unaltered texts.
func (p *Profile) ShareContent(c *apiv1.Complaint, readers ...[]byte) (risk.Body, error) {
	privateKeys, err := p.sealingKeys()
	if err != nil {
		return risk.Body{}, err
	}
	share := &sharedKeys{}
	for _, step := range slices.Backward(c.Steps) {
		if len(step.Words) == 0 {
			continue
		}
		if key, err := sealed.ContentKey(step.Words, privateKeys...); err == nil && step.Act != risk.ShareKeys.String() {
			share.Keys = append(share.Keys, key)
		} else if text, err := sealed.Open(step.Words, privateKeys...); err == nil {
			earlierShare := &sharedKeys{}
			if json.Unmarshal(text, earlierShare) == nil {
				share.Keys = append(share.Keys, earlierShare.Keys...)
			}
		}
	}
	slices.SortFunc(share.Keys, bytes.Compare)
	if share.Keys = slices.CompactFunc(share.Keys, bytes.Equal); len(share.Keys) == 0 {
		return risk.Body{}, ErrNothingToShare
	}
	text, err := json.Marshal(share)
	if err != nil {
		return risk.Body{}, err
	}
	body, err := sealed.Seal(text, readers...)
	return risk.NewBody(body), err
}

// KeyCoverage reports how much of a complaint can be decrypted with one of the profile's keys.
// public identifies that key. needsOtherKey is true if a step requires another of the profile's
// keys. hasUnreadable is true if a step cannot be decrypted with any of them.
func (p *Profile) KeyCoverage(c *apiv1.Complaint, public []byte) (needsOtherKey, hasUnreadable bool, err error) {
	privateKeys, err := p.sealingKeys()
	if err != nil {
		return false, false, err
	}
	var oneKey [][]byte // empty if the profile does not have the key
	for _, key := range privateKeys {
		if derived, err := sealed.Public(key); err == nil && bytes.Equal(derived, public) {
			oneKey = append(oneKey, key)
		}
	}
	withOneKey := decryptSteps(c, oneKey, nil)
	for i, withAllKeys := range decryptSteps(c, privateKeys, nil) {
		needsOtherKey = needsOtherKey || withAllKeys.Err == nil && withOneKey[i].Err != nil
		hasUnreadable = hasUnreadable || withAllKeys.Err != nil
	}
	return needsOtherKey, hasUnreadable, nil
}

package joining

import (
	"context"
	"crypto/ed25519"
	"encoding/pem"
	"errors"
	"os"
	"slices"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/client/sealed"
	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/internal/access/keyfile"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/sys/durable"
	"github.com/risknet/risknet/risk"
)

// SealingStep is what a new institution must still do to read complaints.
type SealingStep int

// The steps that can remain after joining.
const (
	NoSealingStep    SealingStep = iota
	CreateSealingKey             // once the institution is live
	CopySealingKey               // the published key is not in this directory
)

// SealingKeyPath returns the path at which a new institution's profile finds its sealing key.
func (w *Welcome) SealingKeyPath() string {
	return w.dir.Path(ProfileFolder, keyfile.SealingName(w.Terms().Institution))
}

// provideSealingKey publishes a sealing key, unless the institution has one or may not publish one yet.
func (w *Welcome) provideSealingKey(ctx context.Context, hub *client.Client, stage string) (SealingStep, error) {
	if w.listsOtherSealingKeys() {
		return NoSealingStep, nil
	}
	published, _, err := hub.SealingKeys(ctx)
	if err != nil {
		return NoSealingStep, err
	}
	if current := published[w.answer.Reporter]; current != nil {
		saved := client.Profile{SealingKeys: []string{w.SealingKeyPath()}}
		if saved.HasSealingKey(current) {
			return NoSealingStep, nil
		}
		return CopySealingKey, nil
	}
	if !w.getsSealingKey(stage) {
		return CreateSealingKey, nil
	}
	public, err := w.saveSealingKey()
	if err != nil {
		return NoSealingStep, err
	}
	// If we crash here, the next run publishes the saved key.
	return NoSealingStep, w.publishSealingKey(ctx, hub, public)
}

// listsOtherSealingKeys reports whether the institution has set up its own keys since an earlier run. They must
// not be replaced, even if the hub's node is too far behind to know them.
func (w *Welcome) listsOtherSealingKeys() bool {
	profile, err := client.LoadProfile(w.ProfilePath())
	return err == nil && slices.ContainsFunc(profile.SealingKeys, func(path string) bool { return path != w.SealingKeyPath() })
}

// getsSealingKey excludes an auditor, whose key gives access to every complaint and is therefore its own choice.
func (w *Welcome) getsSealingKey(stage string) bool {
	return w.Terms().Role == identity.RoleMember && stage != risk.StageQuarantined.String()
}

// saveSealingKey keeps the key of an interrupted run.
func (w *Welcome) saveSealingKey() (public []byte, err error) {
	lock, err := durable.Lock(w.dir.Path(), sendPatience) // a concurrent run must not overwrite a published key
	if err != nil {
		return nil, err
	}
	defer lock.Close()
	private, _, err := sealed.NewKey()
	if err != nil {
		return nil, err
	}
	path := w.SealingKeyPath()
	if err := create(path, pem.EncodeToMemory(keyfile.SealingBlock(private))); err != nil {
		return nil, err
	}
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	if public, err = sealed.Public(keyfile.SealingKey(text)); err != nil {
		return nil, problem.Errorf("%s is damaged, or is not a sealing key", path)
	}
	return public, nil
}

func (w *Welcome) publishSealingKey(ctx context.Context, hub *client.Client, public []byte) error {
	network, err := risk.ParseHash(w.answer.Network)
	if err != nil {
		return err
	}
	key, err := client.LoadSigningKey(w.dir.Path(ProfileFolder, signingKeyFile))
	if err != nil {
		return err
	}
	outbox, err := client.OpenOutbox(w.dir.Path(ProfileFolder, outboxFile))
	if err != nil {
		return err
	}
	defer outbox.Close()
	author := client.Author{
		Network:  network,
		Reporter: w.opening().Reporter,
		Keys:     []ed25519.PrivateKey{key},
		To:       hub,
		Patience: sendPatience,
		Outbox:   outbox,
	}
	_, err = author.Do(ctx, &risk.SetSealingKey{Algorithm: risk.HPKE1, Public: public}, nil, nil)
	if refused, ok := errors.AsType[*client.RefusedError](err); ok && refused.Receipt.Result == risk.NothingToDo.String() {
		return nil // the command of an interrupted run arrived first
	}
	return err
}

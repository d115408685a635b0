package lookback

import (
	"slices"

	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store"
)

// A check from before a key rotation lacks the tokens of newer listings. But such a listing names the check's token as a
// former one, and so tells the subject's newer token.

// openEpochs returns the oldest and the newest open epoch, or zeros if the state has none.
func (k *Keeper) openEpochs() (oldest, newest risk.Epoch, err error) {
	epochs, err := k.state.Epochs()
	if err != nil || len(epochs.Live) == 0 {
		return 0, 0, err
	}
	return epochs.Live[0].Epoch, epochs.Live[len(epochs.Live)-1].Epoch, nil
}

// addNewerTokens appends to each subject the tokens of the listings that name it. The note keeps its identity, which
// depends on the payee's first token. Its slices are replaced, so a shallow copy stays unchanged.
func (k *Keeper) addNewerTokens(note *store.PaymentNote) error {
	start := 0
	for i := range note.Subjects {
		// The loop also visits the tokens that it adds, and so follows several rotations.
		for j := start; j < start+note.Subjects[i].Asked; j++ {
			newer, err := k.findNewerTokens(note.Asked[j])
			if err != nil {
				return err
			}
			for _, lookup := range newer {
				if end := start + note.Subjects[i].Asked; len(note.Asked) < risk.MaxTokenLookups && !slices.Contains(note.Asked[start:end], lookup) {
					note.Asked, note.Subjects = slices.Insert(slices.Clip(note.Asked), end, lookup), slices.Clone(note.Subjects)
					note.Subjects[i].Asked++
				}
			}
		}
		start += note.Subjects[i].Asked
	}
	return nil
}

func (k *Keeper) findNewerTokens(older risk.TokenLookup) (newer []risk.TokenLookup, err error) {
	for _, former := range k.Converter.Convert(older.Epoch, older.Token) {
		view := k.checker.Load()
		if k.checker.IsUnlisted(view.Version, check.Key{Kind: older.Kind, Token: former}) {
			continue
		}
		listings, _, err := k.state.Reader().StandingAt(view.Version, older.Kind, former, view.Time)
		if err != nil {
			return nil, err
		}
		for i := range listings {
			newer = append(newer, risk.TokenLookup{Kind: older.Kind, Scope: older.Scope, Epoch: listings[i].Body.Epoch, Token: listings[i].Body.Token})
		}
	}
	return newer, nil
}

package signing

import (
	"slices"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/console/internal/web"
	"github.com/risknet/risknet/internal/sys/wallclock"
	"github.com/risknet/risknet/jobs/ledgertext"
	"github.com/risknet/risknet/risk"
)

// CosignerSet describes the hub's signing keys that are not in the user's profile.
type CosignerSet struct {
	MissingCount int // signatures still needed; may be zero or negative
	eligibleKeys []risk.ID
	defaultKeys  []risk.ID // used if the user selects none
	names        map[risk.ID]string
}

// CosignerChoice is a key that the user can select as a cosigner.
type CosignerChoice struct {
	ID        string
	Name      string // empty if no file has the key
	IsDefault bool
}

// Choices returns the keys that the user can select as cosigners. It returns nil if there is no
// choice to make, because either every key must sign or no further signature is needed.
func (set CosignerSet) Choices() (signers []CosignerChoice) {
	if set.MissingCount <= 0 || len(set.eligibleKeys) <= set.MissingCount {
		return nil
	}
	for _, id := range set.eligibleKeys {
		signers = append(signers, CosignerChoice{
			ID:        id.String(),
			Name:      set.names[id],
			IsDefault: len(set.defaultKeys) == set.MissingCount && slices.Contains(set.defaultKeys, id),
		})
	}
	return signers
}

// FindCosignerSet returns the keys that can cosign for author. It fails if there are too few keys
// to reach the required number of signatures.
func (h *Handlers) FindCosignerSet(pc *web.Page, author *client.Author) (set CosignerSet, err error) {
	network, err := h.Node.Network(pc.Context())
	if err != nil {
		return set, err
	}
	institutions, err := h.Node.Institutions(pc.Context())
	if err != nil {
		return set, err
	}
	var institutionKeys []*apiv1.AuthorKey
	for _, institution := range institutions {
		if institution.Reporter == author.Reporter.String() {
			institutionKeys = institution.AuthorKeys
		}
	}
	ownKeys := author.KeyIDs()
	now := wallclock.Now()
	validKeys, err := client.KeysInUse(institutionKeys, now)
	if err != nil {
		return set, err
	}
	set.defaultKeys = client.FirstSigners(institutionKeys, ownKeys, int(network.Threshold), now)
	set.eligibleKeys = slices.DeleteFunc(validKeys, func(id risk.ID) bool { return slices.Contains(ownKeys, id) })
	set.names = ledgertext.KeyNames(h.ProfilePath)
	set.MissingCount = int(network.Threshold) - len(ownKeys)
	if set.MissingCount > len(set.eligibleKeys) {
		return CosignerSet{}, web.Errorf("keys: %d more must sign, but only %d other keys are in use; add a key with risknet key add",
			set.MissingCount, len(set.eligibleKeys))
	}
	return set, nil
}

// selectedCosigners returns the keys that must sign after author, or nil if author's own keys
// suffice.
func (h *Handlers) selectedCosigners(pc *web.Page, author *client.Author) ([]risk.ID, error) {
	cosignerKeys, err := h.FindCosignerSet(pc, author)
	if err != nil || cosignerKeys.MissingCount <= 0 {
		return nil, err
	}
	if len(cosignerKeys.eligibleKeys) == cosignerKeys.MissingCount {
		return cosignerKeys.eligibleKeys, nil
	}
	var selected []risk.ID
	for _, text := range pc.PostForm["cosigner"] {
		id, err := risk.ParseID(text)
		if err == nil && slices.Contains(cosignerKeys.eligibleKeys, id) && !slices.Contains(selected, id) {
			selected = append(selected, id)
		}
	}
	if len(pc.PostForm["cosigner"]) == 0 {
		selected = cosignerKeys.defaultKeys
	}
	if len(selected) != cosignerKeys.MissingCount {
		return nil, web.Errorf("cosigner: select who signs next; keys required: %d", cosignerKeys.MissingCount)
	}
	return selected, nil
}

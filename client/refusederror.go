package client

import (
	"fmt"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
)

// RefusedError means that the network has refused a command. The refused command may or may not be
// recorded in the ledger; see Receipt.Recorded.
type RefusedError struct{ Receipt *apiv1.Receipt }

func (e *RefusedError) Error() string {
	r := e.Receipt
	if r.Field == "" && r.Text == "" {
		return refusal(r.Result).Error()
	}
	return fmt.Sprintf("%s: %s: %s", r.Result, r.Field, r.Text)
}

// ProblemParts returns the remedies of the refusal. It is for this module's use.
func (e *RefusedError) ProblemParts() problem.Parts {
	return problem.PartsOf(refusalHint(e.Receipt.Result))
}

// refusalHints has an explanation for each kind of refusal. It is used when the node sends no
// explanation of its own.
var refusalHints = map[risk.Refusal]error{
	risk.Malformed:    problem.Errorf("{refusal}the item is not valid in the network's protocol; use the same risknet version as the network"),
	risk.UnknownKey:   problem.Errorf("{refusal}the network does not know the signing key; add it by signing with a known key, or ask the hub to add it"),
	risk.BadSignature: problem.Errorf("{bad signature}the network refused it"),
	risk.WrongNetwork: problem.Errorf("{wrong network}the network refused it"),
	risk.KeyRetired:   problem.Errorf("{refusal}the signing key was retired; sign with a key that is in use, or ask the hub to add a new key"),
	risk.TooNew:       problem.Errorf("{refusal}this machine's clock is ahead of the network's; correct the clock"),
	risk.TooOld:       problem.Errorf("{refusal}the command arrived too late; send it again"),
	risk.BadLifetime:  problem.Errorf("{bad lifetime}the network refused it"),
	risk.NotPermitted: problem.Errorf("{refusal}this institution may not do this: its role or stage does not allow it (risknet institution list), or the listing belongs to another institution"),
	risk.NeedsCosigner: problem.Errorf("a prefix or domain this broad needs two hub keys; %s",
		problem.Remedy("add more cosigning_keys to the profile, or import with --draft so that another person can sign", "ask the hub's operator to have a second key sign")),
	risk.AlreadyExists: problem.Errorf("{refusal}the item already exists"),
	risk.NotFound:      problem.Errorf("{refusal}there is no such listing"),
	risk.Ended:         problem.Errorf("{refusal}the listing has ended; report it again, or undo its withdrawal with list undo"),
	risk.BadField:      problem.Errorf("{refusal}a field has a value that the network does not allow"),
	risk.BadExpiry:     problem.Errorf("the expiry is missing, in the past, or later than the risk code allows; see risknet list lives"),
	risk.EpochClosed:   problem.Errorf("{refusal}the command's token key is no longer in use; run the import again"),
	risk.TooMany:       problem.Errorf("{refusal}a network limit has been reached"),
	risk.BodyMismatch:  problem.Errorf("{body mismatch}the network refused it"),
	risk.Unsupported:   problem.Errorf("{unsupported}the network refused it"),
	risk.NothingToDo:   problem.Errorf("{refusal}there is nothing to do"),
	risk.Cleared: problem.Errorf("the listing was lifted as an error; to list the subject again, %s",
		problem.Remedy("import this record alone with the reference or date of the new evidence (--reference, --occurred-to)", "import this record alone with the reference or date of the new evidence (“Number of the case”, “It ended on”)")),
}

func refusalHint(name string) error {
	kind, err := risk.ParseRefusal(name)
	if err == nil && refusalHints[kind] != nil {
		return refusalHints[kind]
	}
	return problem.Errorf("{refusal}the network refused it")
}

// refusal returns the error for a record that the network refused. Its message has the reason and the remedy.
func refusal(name string) error { return &refusedRecord{name} }

type refusedRecord struct{ name string }

func (r *refusedRecord) Error() string   { return r.name + ": " + refusalHint(r.name).Error() }
func (r *refusedRecord) Chinese() string { return RefusalInChinese(r.name) }
func (r *refusedRecord) Unwrap() error   { return refusalHint(r.name) }

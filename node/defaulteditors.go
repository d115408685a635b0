package node

import (
	"maps"
	"slices"

	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/node/base/shared"
)

// The default editors are the certificates of people: those that the manual creates, and the authors that an
// upgrade has found. Up to v0.9.0, any certificate could be an author.

// authorsAdded is the id of a record that marks the upgrade as done. It is not a valid certificate name.
const authorsAdded = "/"

// openAuthors must be called before a restored backup is merged.
func (a *access) openAuthors(records *shared.Store) (err error) {
	a.authors, err = records.Open(shared.Kind{
		Name: "editors", MaxRecords: 100_000, MaxBytes: 1 << 20,
		Count: func() int { return len(a.authorNames()) },
	})
	return err
}

// isDefaultEditor accepts every certificate with the role hub, because a signer who joins later may have any name.
func (a *access) isDefaultEditor(caller identity.Identity) bool {
	return caller.Role == identity.RoleHub || slices.Contains(a.defaultEditors(), caller.Name)
}

func (a *access) defaultEditors() []string {
	names := append(a.authorNames(), a.creds.Identity.Institution, "profile", "desk")
	if network, _ := a.store.Network(); network != nil && network.Hub.String() == a.cfg.Reporter {
		names = append(names, "signer-1", "signer-2", "signer-3")
	}
	slices.Sort(names)
	return slices.Compact(names)
}

func (a *access) authorNames() (names []string) {
	if a.authors == nil {
		return nil
	}
	for record := range a.authors.All() {
		if record.ID != authorsAdded {
			names = append(names, record.ID)
		}
	}
	return names
}

// addStoredAuthors adds the authors of the stored exceptions, lists and rules to the default editors. It does
// so only once. Otherwise a name would keep its rights after its removal from the setting "editors".
func (n *Node) addStoredAuthors() error {
	if _, isDone := n.access.authors.Get(authorsAdded); isDone {
		return nil
	}
	authors := map[string]bool{}
	for _, exception := range n.checker.Load().Exceptions().All() {
		authors[exception.Certificate] = true
	}
	for _, list := range n.features.ownLists.InForce() {
		authors[list.By] = true
	}
	for _, name := range n.rules.own.Publishers() {
		authors[name] = true
	}
	delete(authors, "") // the first release stored no author
	var records []shared.Record
	for _, name := range slices.Sorted(maps.Keys(authors)) {
		n.log.Info("this certificate has changed exceptions, lists or rules, so it is a default editor", "name", name)
		records = append(records, shared.Record{ID: name})
	}
	return n.access.authors.Put(append(records, shared.Record{ID: authorsAdded})...)
}

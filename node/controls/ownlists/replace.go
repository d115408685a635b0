package ownlists

import (
	"fmt"
	"hash/crc32"
	"slices"

	"google.golang.org/protobuf/proto"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/node/base/shared"
	"github.com/risknet/risknet/node/tasks/endings"
	"github.com/risknet/risknet/risk/listname"
)

// replacedBy returns the imports whose entries a sync replaces.
func (s stored) replacedBy(list *apiv1.OwnList) []*apiv1.OwnList {
	source := listname.Parse(list.Source)
	return slices.DeleteFunc(s.unreplaced(), func(old *apiv1.OwnList) bool {
		return nameOf(old) != nameOf(list) || !source.Overlaps(listname.Parse(old.Source))
	})
}

// replaceConcurrentSyncs lets a sync replace the earlier syncs of its list that its node had not received. An earlier
// sync stays if it has further kinds of identifier, because only an import can split it.
func (s stored) replaceConcurrentSyncs() {
	syncs := slices.DeleteFunc(slices.Clone(s.lists), func(l *apiv1.OwnList) bool { return !l.Sync || s.replacerOf(l.Id) != nil })
	for i, list := range syncs {
		for _, old := range (stored{lists: syncs[:i]}).replacedBy(list) {
			if _, rest := listname.Parse(old.Source).Split(listname.Parse(list.Source)); len(rest.Kinds) == 0 {
				list.Replaces = append(list.Replaces, old.Id)
			}
		}
	}
}

// findUnrestorable returns the id of an import that list has replaced, and that has since been deleted, expired or
// lost its token key. It returns "" if an undo of list restores them all.
func (s stored) findUnrestorable(list *apiv1.OwnList, now int64, isOpen func(epoch uint32) bool) string {
	for _, id := range list.Replaces {
		if !slices.ContainsFunc(s.lists, func(l *apiv1.OwnList) bool { return l.Id == id && l.ExpiresAtMs > now && isOpen(l.Epoch) }) {
			return id
		}
	}
	return ""
}

// recordsFor keeps the imports that u replaces, for an undo. It removes those that these had replaced.
func (s stored) recordsFor(u *upload, deletionTime int64) (records []shared.Record, err error) {
	list := u.list
	source := listname.Parse(list.Source)
	var replaced []*apiv1.OwnList
	if list.Sync {
		replaced = s.replacedBy(list)
	} else if replaced, err = s.absorbRepeated(u, deletionTime); err != nil {
		return nil, err
	}
	list.Parts = uint32(len(u.parts))
	endsAt := list.ExpiresAtMs + endings.Linger.Milliseconds()
	for _, old := range replaced {
		if !s.isNeeded(old, deletionTime) {
			continue // removalsOfEnded deletes it, and an undo has nothing to restore
		}
		for _, older := range s.lists {
			if slices.Contains(old.Replaces, older.Id) {
				records = append(records, removalsOf(older)...)
			}
		}
		replacedID, halves, err := s.splitOff(old, source)
		if err != nil {
			return nil, err
		}
		records = append(records, halves...)
		list.Replaces = append(list.Replaces, replacedID)
		endsAt = max(endsAt, s.ends[old.Id]) // or the old one would return
	}
	own, err := recordsOf(list, u.parts, endsAt)
	return append(records, own...), err
}

// splitOff returns the id of an import with only those entries of old whose kinds the source has. If old has
// other kinds too, the records turn it into two imports.
func (s stored) splitOff(old *apiv1.OwnList, source listname.Source) (id string, records []shared.Record, err error) {
	common, rest := listname.Parse(old.Source).Split(source)
	if len(rest.Kinds) == 0 {
		return old.Id, nil, nil
	}
	for _, half := range []listname.Source{rest, common} {
		list, parts, err := s.halfOf(old, half)
		if err != nil {
			return "", nil, err
		}
		more, err := recordsOf(list, parts, s.ends[old.Id])
		if err != nil {
			return "", nil, err
		}
		id, records = list.Id, append(records, more...)
	}
	return id, append(records, removalsOf(old)...), nil
}

// halfOf returns the entries of some kinds as an import. Two nodes that split at once choose the same id.
func (s stored) halfOf(old *apiv1.OwnList, half listname.Source) (list *apiv1.OwnList, parts []string, err error) {
	whole := listname.Parse(old.Source)
	list = proto.CloneOf(old)
	// Replaces stays, although those imports are deleted, so that an undo of the half is refused.
	list.Source, list.Entries, list.ExpiresAtMs = half.String(), 0, 0
	list.Id = idOf(crc32.ChecksumIEEE([]byte(old.Id + list.Source)))
	for _, value := range s.parts[old.Id] {
		part := &apiv1.OwnListPart{}
		if err := part.UnmarshalVT([]byte(value)); err != nil {
			return nil, nil, err
		}
		part.Groups = slices.DeleteFunc(part.Groups, func(g *apiv1.OwnListGroup) bool { return !half.Has(whole.OwnerOf(g.Kind)) })
		if len(part.Groups) == 0 {
			continue
		}
		for _, group := range part.Groups {
			list.Entries += uint32(len(group.Tokens) / tokenBytes)
			list.ExpiresAtMs = max(list.ExpiresAtMs, group.ExpiresAtMs)
		}
		encoded, err := part.MarshalVT()
		if err != nil {
			return nil, nil, err
		}
		parts = append(parts, string(encoded))
	}
	list.Parts = uint32(len(parts))
	return list, parts, nil
}

func idOf(number uint32) string { return fmt.Sprintf("%s%08x", apiv1.OwnListPrefix, number) }

func recordsOf(list *apiv1.OwnList, parts []string, endsAt int64) (records []shared.Record, err error) {
	for i, part := range parts {
		records = append(records, shared.Record{ID: partID(list.Id, uint32(i)), Value: part, EndsAt: endsAt})
	}
	head, err := list.MarshalVT()
	return append(records, shared.Record{ID: list.Id, Value: string(head), EndsAt: endsAt}), err
}

package ledgercount

import (
	"cmp"
	"slices"
	"time"

	"github.com/risknet/risknet/console/internal/web"
	"github.com/risknet/risknet/risk"
)

// Command describes the changes to listings by one command of [Counter.Reporter].
type Command struct {
	Leaf   uint64
	AtMs   int64
	Listed []uint16 // the items that became listings

	Added, Revised, Lifted int
	Kinds                  []risk.Kind
	Codes                  []uint16

	origin   risk.Origin
	importID risk.ID
	isEnd    bool // of that import
	isLarge  bool
	undo     risk.LeafRange
	undone   int

	savesDates bool
}

// largeCommand is the number of items from which an unmarked command may be one of several.
const largeCommand = 100

func (c *Counts) addCommandOf(reporter risk.ID, index uint64, leaf *risk.Leaf, command *risk.Command) {
	out := Command{Leaf: index, AtMs: leaf.At, isLarge: len(command.Items) >= largeCommand}
	owner := command.Author
	switch p := command.Params.(type) {
	case *risk.Listings:
		out.importID, out.savesDates = p.Import, p.SavesDates
		c.addSuspensions(leaf, command)
	case *risk.EndImport:
		out.importID, out.isEnd = p.Import, true
	case *risk.Undo:
		owner, out.undo = p.Reporter, risk.LeafRange{From: p.From, To: p.To}
	default:
		return
	}
	if owner != reporter || leaf.Refusal != risk.Accepted {
		return
	}
	for i, outcome := range leaf.Outcomes {
		switch {
		case outcome.Status == risk.Refused, outcome.Status == risk.Unchanged:
		case out.undo.To > 0:
			out.undone++
		case i < len(command.Items):
			out.addItem(uint16(i), &command.Items[i], outcome.Status)
		}
	}
	c.commands = append(c.commands, out)
}

// suspension counts the listings of one leaf that one command has suspended. Resuming is negative.
type suspension struct {
	leaf  uint64
	count int
}

var suspensionSteps = map[risk.ItemOp]int{risk.ItemSuspend: 1, risk.ItemResume: -1}

func (c *Counts) addSuspensions(leaf *risk.Leaf, command *risk.Command) {
	byLeaf := map[uint64]int{}
	for i, outcome := range leaf.Outcomes[:min(len(leaf.Outcomes), len(command.Items))] {
		item := &command.Items[i]
		if step := suspensionSteps[item.Op]; step != 0 && outcome.Status != risk.Refused && outcome.Status != risk.Unchanged {
			byLeaf[item.Target.Leaf] += step
		}
	}
	for target, count := range byLeaf {
		c.suspensions = append(c.suspensions, suspension{target, count})
	}
}

func (c *Command) addItem(index uint16, item *risk.Item, status risk.Status) {
	if item.Op == risk.ItemAddIdentifier { // a report counts once
		return
	}
	if item.Op == risk.ItemPublish {
		c.origin = item.Origin
		c.Kinds, c.Codes = withNew(c.Kinds, item.Kind), withNew(c.Codes, item.Code)
	}
	switch status {
	case risk.Created, risk.CreatedAdditional:
		c.Added++
		c.Listed = append(c.Listed, index)
	case risk.Revised, risk.WasRenewed:
		c.Revised++
	case risk.Extended:
		if c.savesDates {
			c.Revised++
		}
	case risk.Lifted, risk.Erased:
		c.Lifted++
	}
}

func withNew[T comparable](list []T, values ...T) []T {
	for _, value := range values {
		if !slices.Contains(list, value) {
			list = append(list, value)
		}
	}
	return list
}

// Upload is the commands of one file, or the single reports of one day.
type Upload struct {
	risk.LeafRange
	AtMs      int64
	IsSingles bool
	Commands  []Command

	Added, Revised, Lifted int
	Undone, Suspended      int
	Kinds                  []risk.Kind
	Codes                  []uint16
}

// Changes returns the number of reports that the upload has changed.
func (u *Upload) Changes() int { return u.Added + u.Revised + u.Lifted }

func (u *Upload) add(c *Command) {
	u.To, u.AtMs = c.Leaf+1, c.AtMs
	u.Commands = append(u.Commands, *c)
	u.Added += c.Added
	u.Revised += c.Revised
	u.Lifted += c.Lifted
	u.Kinds, u.Codes = withNew(u.Kinds, c.Kinds...), withNew(u.Codes, c.Codes...)
}

// uploadKey has one field set: an import's mark, the day of a single report, or else the origin.
type uploadKey struct {
	importID risk.ID
	dayMs    int64
	origin   risk.Origin
}

// Uploads returns the uploads of [Counter.Reporter], newest first.
func (c *Counts) Uploads() []*Upload {
	suspended := map[uint64]int{}
	for _, s := range c.suspensions {
		suspended[s.leaf] += s.count
	}
	finder := uploadFinder{open: map[uploadKey]*Upload{}}
	byLeaf := func(a, b Command) int { return cmp.Compare(a.Leaf, b.Leaf) }
	for _, command := range slices.SortedFunc(slices.Values(c.commands), byLeaf) {
		switch {
		case command.isEnd:
			delete(finder.open, uploadKey{importID: command.importID})
		case command.undone > 0:
			finder.addUndo(&command)
		case command.Added+command.Revised+command.Lifted > 0:
			upload := finder.uploadOf(&command)
			upload.add(&command)
			upload.Suspended += suspended[command.Leaf]
		}
	}
	slices.SortFunc(finder.uploads, func(a, b *Upload) int { return cmp.Compare(b.To, a.To) })
	return finder.uploads
}

type uploadFinder struct {
	uploads []*Upload
	open    map[uploadKey]*Upload
}

func (f *uploadFinder) uploadOf(c *Command) *Upload {
	key := uploadKey{importID: c.importID}
	if c.importID.IsZero() {
		key.origin = c.origin
		if earlier := f.open[key]; earlier != nil && earlier.goesOnWith(c) {
			return earlier
		}
		delete(f.open, key)
		if c.Added+c.Revised+c.Lifted == 1 && !c.isLarge {
			key = uploadKey{dayMs: web.StartOfDay(time.UnixMilli(c.AtMs)).UnixMilli()}
		}
	}
	if f.open[key] == nil {
		f.open[key] = &Upload{LeafRange: risk.LeafRange{From: c.Leaf}, IsSingles: key.dayMs != 0}
		f.uploads = append(f.uploads, f.open[key])
	}
	return f.open[key]
}

// goesOnWith is for protocols that do not mark the commands of an import.
func (u *Upload) goesOnWith(c *Command) bool {
	return u.Commands[0].isLarge && c.AtMs-u.AtMs <= risk.ImportPause.Milliseconds()
}

// addUndo counts an undo for the first upload in its range, which is the one that an undo selects.
func (f *uploadFinder) addUndo(c *Command) {
	for _, u := range f.uploads {
		if !u.IsSingles && c.undo.From <= u.From && u.From < c.undo.To && u.Undone < u.Changes() {
			u.Undone = min(u.Changes(), u.Undone+c.undone)
			return
		}
	}
}

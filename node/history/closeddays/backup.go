package closeddays

import (
	"maps"
	"path"
	"slices"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/sys/durable"
	"github.com/risknet/risknet/node/base/owndata"
)

// snapshot describes all versions of all days for a backup. Each month of each institution is a stream, so
// that a backup folder stores a past month only once.
func (f *dayFiles) snapshot() (snapshot owndata.Snapshot, err error) {
	paths, err := durable.GlobDir(f.dir(), "*/????-??-??.????")
	if err != nil {
		return snapshot, err
	}
	months, isCounted := map[string][]dayFile{}, map[string]bool{}
	for _, name := range paths {
		file := dayFile{folder: path.Dir(name), name: path.Base(name)}
		file.date = file.name[:len("2026-12-03")]
		month := file.folder + "-" + file.date[:len("2026-12")]
		months[month], isCounted[file.sortKey()] = append(months[month], file), true
	}
	snapshot.Count = int64(len(isCounted))
	for _, month := range slices.Sorted(maps.Keys(months)) {
		snapshot.Streams = append(snapshot.Streams, owndata.Messages(month, func(add func(owndata.Message) error) error {
			for _, file := range months[month] {
				day, err := f.load(file)
				if err != nil {
					return err
				}
				if day == nil {
					continue // load has logged it
				}
				if err := add(day); err != nil {
					return err
				}
			}
			return nil
		}))
	}
	return snapshot, nil
}

// restore adds the days of a backup. Days are never removed, and the later closing of a version wins.
func (k *Keeper) restore(from *owndata.Restored) (isComplete bool, err error) {
	return true, from.ReadMessages(func(data []byte) error {
		day := &apiv1.ClosedDay{}
		if err := day.UnmarshalVT(data); err != nil {
			return err
		}
		if err := k.validateDay(0, day); err != nil {
			return err
		}
		_, err := k.days.put(day)
		return err
	})
}

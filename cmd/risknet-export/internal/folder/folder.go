// Package folder writes rows as Parquet files, in the layout that Hive expects:
//
//	decisions/day=2026-12-31/TIME-RANDOM.parquet
//	outcomes/day=2026-12-31/TIME-RANDOM.parquet
//
// Days are those of UTC. A file is written elsewhere, and moves there when it is complete.
package folder

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"time"

	"github.com/risknet/risknet/cmd/risknet-export/internal/rows"
)

// Folder is a target of the export. It is not safe for concurrent use.
type Folder struct {
	decisions *table[rows.Decision]
	outcomes  *table[rows.Outcome]
}

// Open prepares a folder. It empties scratch, which must be on the same file system.
func Open(dir, scratch string) (*Folder, error) {
	if err := os.RemoveAll(scratch); err != nil {
		return nil, err
	}
	f := &Folder{
		decisions: newTable(filepath.Join(dir, rows.DecisionsTable), scratch, func(d *rows.Decision) time.Time { return d.Time }),
		outcomes:  newTable(filepath.Join(dir, rows.OutcomesTable), scratch, func(o *rows.Outcome) time.Time { return o.RecordedAt }),
	}
	if err := os.MkdirAll(scratch, dirMode); err != nil {
		return nil, err
	}
	if err := f.decisions.create(); err != nil {
		return nil, err
	}
	return f, f.outcomes.create()
}

// Write adds rows to the unfinished files.
func (f *Folder) Write(_ context.Context, batch rows.Batch) error {
	if err := f.decisions.write(batch.Decisions); err != nil {
		return err
	}
	return f.outcomes.write(batch.Outcomes)
}

// Commit completes all files.
func (f *Folder) Commit(context.Context) error {
	if err := f.decisions.completeAll(); err != nil {
		return err
	}
	return f.outcomes.completeAll()
}

// Close removes the unfinished files.
func (f *Folder) Close() error { return errors.Join(f.decisions.discard(), f.outcomes.discard()) }

package closeddays

import (
	"cmp"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"github.com/risknet/risknet/api/rpcerror"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/sys/durable"
	"github.com/risknet/risknet/node/base/env"
)

// dayFiles stores closed days, each holding an institution's final payment totals for one day.
// Every version of a day is a separate file, such as figures/HASH/2026-12-03.0001, where HASH is
// derived from the institution's name. Files are written atomically.
type dayFiles struct {
	*env.Env
	mu sync.Mutex // serializes writes
}

const (
	maxDayVersion = 9_999
	maxDayFiles   = 20_000 // per institution; enough for 50 years
)

// dayFile identifies the file of one version of a day.
type dayFile struct{ date, folder, name string }

// sortKey orders days by date and then by institution. It also serves as the paging cursor.
func (f dayFile) sortKey() string { return f.date + "/" + f.folder }

func folderName(institution string) string {
	sum := sha256.Sum256([]byte(institution))
	return fmt.Sprintf("%x", sum[:16])
}

func (f *dayFiles) dir() string { return filepath.Join(f.Config.Data, "figures") }

// put stores a day. Peers first offer a day without its content, and send the content only if it is
// needed. For such an offer, put stores nothing and reports whether this node needs the content. If
// two users closed the same version of a day, the later submission wins.
func (f *dayFiles) put(day *apiv1.ClosedDay) (needsContent bool, err error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	file := dayFile{day.Date, folderName(day.Institution), fmt.Sprintf("%s.%04d", day.Date, day.Version)}
	stored, err := f.load(file)
	if err != nil {
		return false, env.InternalError(err)
	}
	if stored != nil && stored.ClosedAtMs >= day.ClosedAtMs {
		return false, nil
	}
	if len(day.Sealed) == 0 { // Sealed is the encrypted content
		return true, nil
	}
	dir := filepath.Join(f.dir(), file.folder)
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return false, env.InternalError(fmt.Errorf("figures: %w", err))
	}
	if files, err := os.ReadDir(dir); err == nil && len(files) >= maxDayFiles {
		return false, rpcerror.Errorf(problem.TooMuch, "days: this institution has reached the storage limit, with %d closed days (counting every version)", len(files))
	}
	data, err := day.MarshalVT()
	if err == nil {
		err = env.WriteFile(filepath.Join(dir, file.name), data)
	}
	if err != nil {
		return false, env.InternalError(fmt.Errorf("figures: %w", err))
	}
	return false, nil
}

// validateNew rejects a day if another user has already closed the same version. There are two
// exceptions: a retry, recognized by its identical closing time, and a day that was merely
// re-encrypted for other readers. The Again field marks such a re-encrypted day.
func (f *dayFiles) validateNew(institution string, days []*apiv1.ClosedDay) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, d := range days {
		file := dayFile{d.Date, folderName(institution), fmt.Sprintf("%s.%04d", d.Date, d.Version)}
		stored, err := f.load(file)
		if err != nil {
			return env.InternalError(err)
		}
		if stored != nil && !d.Again && stored.ClosedAtMs != d.ClosedAtMs {
			return rpcerror.Errorf(problem.Exists, "date: a colleague has just closed %s, so your figures were not stored; close the day again to compare your figures with your colleague's", d.Date)
		}
	}
	return nil
}

// read is like load, but also returns nil after a read error. Do not use it to decide on a write.
func (f *dayFiles) read(file dayFile) *apiv1.ClosedDay {
	day, _ := f.load(file) // load has logged the error
	return day
}

// load returns a day, or nil if its file is missing or damaged. A damaged day is eventually resent
// by another node.
func (f *dayFiles) load(file dayFile) (*apiv1.ClosedDay, error) {
	data, err := os.ReadFile(filepath.Join(f.dir(), file.folder, file.name))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	day := &apiv1.ClosedDay{}
	if err == nil {
		err = day.UnmarshalVT(data)
	}
	if err == nil && (day.Date != file.date || folderName(day.Institution) != file.folder) {
		err = errors.New("the file belongs to another day or institution")
	}
	if err != nil {
		f.Log.Warn("cannot read a closed day", "file", file.folder+"/"+file.name, "error", err)
		if durable.IsReadError(err) {
			return nil, fmt.Errorf("figures: %w", durable.WithReadAdvice(err))
		}
		return nil, nil
	}
	return day, nil
}

// latestVersions returns the latest version of each day in [from, to], sorted by date. An empty
// institution means all institutions.
func (f *dayFiles) latestVersions(from, to, institution string) (days []dayFile, err error) {
	folders, err := os.ReadDir(f.dir())
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("figures: %w", err)
	}
	for _, folder := range folders {
		if institution != "" && folder.Name() != folderName(institution) {
			continue
		}
		files, err := os.ReadDir(filepath.Join(f.dir(), folder.Name())) // sorted by name
		if err != nil {
			return nil, fmt.Errorf("figures: %w", err)
		}
		files = slices.DeleteFunc(files, func(e fs.DirEntry) bool { return len(e.Name()) != len("2026-12-03.0001") }) // skip temporary files
		for i, file := range files {
			date, _, _ := strings.Cut(file.Name(), ".")
			if date >= from && date <= to && (i+1 == len(files) || !strings.HasPrefix(files[i+1].Name(), date+".")) {
				days = append(days, dayFile{date, folder.Name(), file.Name()})
			}
		}
	}
	slices.SortFunc(days, func(a, b dayFile) int { return cmp.Compare(a.sortKey(), b.sortKey()) })
	return days, nil
}

package backup

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/sys/durable"
)

// Folder is a folder of backups that this process has locked for writing.
type Folder struct {
	dir  string
	lock *os.File
}

// folderLockTimeout allows for a process that was just killed to release the lock.
const folderLockTimeout = 2 * time.Second

// LockFolder creates a folder if necessary, and locks it.
func LockFolder(dir string) (*Folder, error) {
	if err := os.MkdirAll(filepath.Join(dir, partsDir), 0o700); err != nil {
		return nil, problem.Errorf("%w; choose a writable directory", err)
	}
	lock, err := durable.Lock(dir, folderLockTimeout)
	if errors.Is(err, durable.ErrLocked) {
		return nil, problem.Errorf("another backup is being written to %s; wait until it has finished", dir)
	}
	if err != nil {
		return nil, problem.Errorf("%w; choose a writable directory", err)
	}
	return &Folder{dir: dir, lock: lock}, nil
}

// Close unlocks the folder.
func (f *Folder) Close() error { return f.lock.Close() }

// A manifest's name begins with a sequence number, so that the order survives a wrong clock.
var manifestName = regexp.MustCompile(`^(\d{8})-(\d{8}T\d{6}Z)\.json$`)

const nameTimeLayout = "20060102T150405Z"

// listManifests returns the names of a folder's manifests, oldest first.
func listManifests(dir string) (names []string, err error) {
	entries, err := os.ReadDir(dir)
	for _, entry := range entries {
		if manifestName.MatchString(entry.Name()) {
			names = append(names, entry.Name())
		}
	}
	return names, err
}

func readManifest(path string) (*Manifest, error) {
	data, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	return DecodeManifest(data)
}

// Newest returns the newest readable manifest, or nil if there is none.
func (f *Folder) Newest() (*Manifest, error) {
	names, err := listManifests(f.dir)
	for _, name := range slices.Backward(names) {
		if manifest, err := readManifest(filepath.Join(f.dir, name)); err == nil {
			return manifest, nil
		}
	}
	return nil, err
}

// AddOptions are the options of [Folder.Add].
type AddOptions struct {
	// KeepsState uses the state of the newest backup again, if its file is there.
	KeepsState bool
	// HourlyRoot is stored with a new state; see [Manifest.HourlyRoot].
	HourlyRoot string
	// VerifiesOldParts reads the parts of the newest backup before it uses them again, and fetches
	// damaged parts anew. Otherwise only their sizes are compared.
	VerifiesOldParts bool
	// RequireSpace, if not nil, is called before so many bytes are written. An error ends the backup.
	RequireSpace func(bytes uint64) error
	// VerifyState, if not nil, is called with the file of a new state. An error ends the backup.
	VerifyState func(path string) error
}

// Added describes a backup that was added to a folder.
type Added struct {
	*Manifest
	Path        string        // of the manifest
	OwnBytes    int64         // bytes of own data that the folder did not have
	OwnDuration time.Duration // time to save and verify the own data
}

// Add makes a backup, and stores only the parts that the folder lacks. If it fails, it removes them again.
func (f *Folder) Add(ctx context.Context, source Source, o AddOptions) (added Added, err error) {
	start := time.Now()
	previous, err := f.Newest()
	if err != nil {
		return added, err
	}
	sink := &folderSink{ctx: ctx, dir: f.dir, requireSpace: o.RequireSpace}
	defer func() {
		if err != nil {
			sink.discard()
		}
	}()
	r := &receiver{sink: sink}
	if previous != nil {
		r.held = f.reusableParts(ctx, previous, o.VerifiesOldParts)
		r.validateOrigin = func(origin *apiv1.OwnDataOrigin) error { return f.ValidateOwner(previous, origin) }
	}
	if added.Manifest, err = r.saveOwnData(source); err != nil {
		return added, err
	}
	added.OwnBytes, added.OwnDuration = sink.addedBytes, time.Since(start)
	if o.KeepsState && previous != nil && f.hasPart(&previous.State) {
		added.State, added.StateMadeAtMs = previous.State, previous.StateMadeAtMs
		added.HourlyRoot = previous.HourlyRoot
	} else if err := f.addState(added.Manifest, source, sink, o); err != nil {
		return added, err
	}
	if err := durable.SyncDir(filepath.Join(f.dir, partsDir)); err != nil {
		return added, err
	}
	// If we crash here, no manifest lists the new parts. The next backup uses them, or Prune removes them.
	added.Path, err = f.publish(added.Manifest)
	return added, err
}

func (f *Folder) addState(m *Manifest, source Source, sink partSink, o AddOptions) (err error) {
	if m.State, err = saveState(source, sink); err != nil {
		return err
	}
	m.StateMadeAtMs, m.HourlyRoot = m.MadeAtMs, o.HourlyRoot
	if o.VerifyState == nil {
		return nil
	}
	return o.VerifyState(filepath.Join(f.dir, m.State.path()))
}

// ValidateOwner returns an error if a manifest of the folder is of another node. The backups of two nodes
// must stay apart, because a restore takes the newest one.
func (f *Folder) ValidateOwner(owner *Manifest, origin *apiv1.OwnDataOrigin) error {
	if owner.Network == origin.Network && owner.Institution == origin.Institution && owner.Node == origin.Node {
		return nil
	}
	return problem.Errorf("%s contains another node's backups (%s of %s, network %.8s); give each node its own directory",
		f.dir, owner.Node, owner.Institution, owner.Network)
}

// minPartBytes is the size below which the last part of a stream is fetched again with the new data.
// Otherwise a quiet node would add a tiny part for each stream every hour.
const minPartBytes = 16 << 10

// reusableParts returns the intact beginning of each stream that can be continued.
func (f *Folder) reusableParts(ctx context.Context, m *Manifest, verifies bool) map[streamID][]Part {
	held := map[streamID][]Part{}
	isUnusable := func(part Part) bool {
		return part.Mark == "" || !f.hasPart(&part) || verifies && verifyPart(ctx, os.DirFS(f.dir), &part) != nil
	}
	for _, kind := range m.Kinds {
		for _, stream := range kind.Streams {
			parts := stream.Parts
			if n := len(parts); n > 1 && parts[n-1].Bytes < minPartBytes {
				parts = parts[:n-1]
			}
			if i := slices.IndexFunc(parts, isUnusable); i >= 0 {
				parts = parts[:i]
			}
			if len(parts) > 0 {
				held[streamID{kind.Name, stream.Name}] = parts
			}
		}
	}
	return held
}

func (f *Folder) hasPart(part *Part) bool {
	info, err := fs.Stat(os.DirFS(f.dir), part.path())
	return err == nil && info.Size() == part.Bytes
}

// publish writes the manifest, and returns its path.
func (f *Folder) publish(m *Manifest) (string, error) {
	data, err := m.Encode()
	if err != nil {
		return "", err
	}
	names, err := listManifests(f.dir)
	if err != nil {
		return "", err
	}
	last := 0
	if len(names) > 0 {
		last, _ = strconv.Atoi(manifestName.FindStringSubmatch(names[len(names)-1])[1]) // eight digits
	}
	name := fmt.Sprintf("%08d-%s.json", last+1, time.UnixMilli(m.MadeAtMs).UTC().Format(nameTimeLayout))
	path := filepath.Join(f.dir, name)
	if err := durable.ReplaceFile(path, data); err != nil {
		_ = os.Remove(path) // the caller removes its parts
		return "", err
	}
	return path, nil
}

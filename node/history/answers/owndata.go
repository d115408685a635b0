package answers

import (
	"cmp"
	"errors"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"

	"github.com/risknet/risknet/node/base/env"
	"github.com/risknet/risknet/node/base/owndata"
	"github.com/risknet/risknet/node/base/recordlog"
)

// register declares the logs as kinds of own data, before they are opened.
func (s *Service) register(keepsDecisions bool) {
	copied := &owndata.CopyStep{Name: "history"}
	s.registerLogs("answers", copied, "advised", "allowed")
	if !keepsDecisions {
		return
	}
	s.registerLogs("outcomes", copied, "outcomes")
	s.registerLogs("findings", copied, "findings") // a restore may postpone the outcomes, but not these
	s.registerLogs("questions", nil, "questions")
	s.OwnData.Register(owndata.Kind{
		Name: "noise-secret", Files: []string{"decisions/" + secretFile}, IsAuxiliary: true,
		Save: s.snapshotSecret, Restore: s.restoreSecret,
	})
}

func (s *Service) registerLogs(kind string, copied *owndata.CopyStep, logs ...string) {
	var files []string
	for _, log := range logs {
		files = append(files, "decisions/"+log, "decisions/"+log+".*")
	}
	s.OwnData.Register(owndata.Kind{
		Name: kind, Files: files, Copy: copied, IsRestoredClosed: true,
		Save:    func() (owndata.Snapshot, error) { return s.snapshot(logs) },
		Restore: func(from *owndata.Restored) (bool, error) { return true, s.restore(from, logs) },
	})
}

func (s *Service) path(name string) string { return filepath.Join(s.Config.Data, "decisions", name) }

// snapshot has one stream for each segment file, and one for the history of each log that has any.
func (s *Service) snapshot(names []string) (snapshot owndata.Snapshot, err error) {
	logs := map[string]*recordlog.Log{
		"advised": s.logs.Advised, "allowed": s.logs.Allowed, "outcomes": s.logs.Outcomes, "questions": s.logs.Questions,
		"findings": s.logs.Findings,
	}
	for _, name := range names {
		segments, err := logs[name].SegmentFiles()
		if err != nil {
			return snapshot, err
		}
		if len(segments) > 0 {
			snapshot.Streams = append(snapshot.Streams, historyStream(name, logs[name]))
		}
		for _, segment := range segments {
			open := func() (io.ReaderAt, func(), error) {
				file, err := os.Open(segment.Path)
				return file, func() { _ = file.Close() }, err
			}
			streamName := path.Join(name, filepath.Base(segment.Path))
			snapshot.Streams = append(snapshot.Streams, owndata.GrowingFile(streamName, segment.Bytes, open))
			snapshot.Count += segment.Records
		}
	}
	return snapshot, nil
}

func historyStream(name string, log *recordlog.Log) owndata.Stream {
	write := func(w io.Writer, _ uint64) error {
		history, err := log.SavedHistory()
		if err == nil {
			_, err = w.Write(history)
		}
		return err
	}
	return owndata.Stream{Name: path.Join(name, recordlog.SavedHistoryFile), Write: write}
}

func (s *Service) restore(from *owndata.Restored, names []string) error {
	for _, name := range names {
		options := s.options.LogOptions(name)
		if err := recordlog.Restore(filepath.Join(from.Dir, name), s.path(name), cmp.Or(from.Node, s.Config.Name), from.MadeAtMs, options); err != nil {
			return err
		}
	}
	return nil
}

// secretFile holds the seed of the noise in the answers to the hub; see package trials. With a new seed, the
// hub could ask about the restored payments again, and average the noise away.
const secretFile = "secret"

func (s *Service) snapshotSecret() (owndata.Snapshot, error) {
	write := func(w io.Writer, _ uint64) error {
		secret, err := os.ReadFile(s.path(secretFile))
		if err == nil {
			_, err = w.Write(secret)
		}
		return err
	}
	return owndata.Snapshot{Count: owndata.Uncounted, Streams: []owndata.Stream{{Name: secretFile, Write: write}}}, nil
}

func (s *Service) restoreSecret(from *owndata.Restored) (isComplete bool, err error) {
	secret, err := os.ReadFile(filepath.Join(from.Dir, secretFile))
	if errors.Is(err, fs.ErrNotExist) {
		return true, nil // the directory was being removed
	}
	if err == nil {
		err = os.MkdirAll(s.path(""), 0o700)
	}
	if err != nil {
		return false, err
	}
	return true, env.WriteFile(s.path(secretFile), secret)
}

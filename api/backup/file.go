package backup

import (
	"archive/zip"
	"bufio"
	"fmt"
	"io"
)

// manifestInFile is the name of the manifest in a backup file.
const manifestInFile = "backup.json"

// WriteFile writes a complete backup as one file. After an error, the file is useless.
func WriteFile(to io.Writer, source Source) error {
	buffer := bufio.NewWriterSize(to, 1<<20)
	sink := &zipSink{archive: zip.NewWriter(buffer)}
	// The own data come first, so that they never refer to a later ledger than the state has.
	manifest, err := (&receiver{sink: sink}).saveOwnData(source)
	if err != nil {
		return err
	}
	if manifest.State, err = saveState(source, sink); err != nil {
		return err
	}
	manifest.StateMadeAtMs = manifest.MadeAtMs
	data, err := manifest.Encode()
	if err != nil {
		return err
	}
	entry, err := sink.archive.CreateHeader(&zip.FileHeader{Name: manifestInFile})
	if err != nil {
		return err
	}
	if _, err := entry.Write(data); err != nil {
		return err
	}
	if err := sink.archive.Close(); err != nil {
		return err
	}
	return buffer.Flush()
}

// zipSink stores parts in a ZIP archive.
type zipSink struct {
	archive *zip.Writer
	parts   int
}

func (s *zipSink) lastName() string { return fmt.Sprintf("%06d", s.parts) }

func (s *zipSink) create() (io.Writer, error) {
	s.parts++
	return s.archive.CreateHeader(&zip.FileHeader{Name: partsDir + "/" + s.lastName()})
}

func (s *zipSink) commit(part *Part) error {
	part.File = s.lastName()
	return nil
}

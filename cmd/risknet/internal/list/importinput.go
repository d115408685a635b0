package list

import (
	"bufio"
	"bytes"
	"cmp"
	"encoding/csv"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/client/listfile"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/jobs/usecase"
)

// openInputs opens some import files as a single reader. It separates the files with a DOS
// end-of-file character, at which the row reader restarts line numbering. It also returns the total
// size and the earliest of the modification times.
func openInputs(cmd *cobra.Command, paths []string) (io.ReadCloser, int64, time.Time, error) {
	first, size, modTime, err := cli.OpenInput(cmd, paths[0])
	if err != nil || len(paths) == 1 {
		return first, size, modTime, err
	}
	second, secondSize, secondModTime, err := openInputs(cmd, paths[1:])
	if err != nil {
		_ = first.Close()
		return nil, 0, time.Time{}, err
	}
	if modTime.IsZero() || !secondModTime.IsZero() && secondModTime.Before(modTime) {
		modTime = secondModTime
	}
	return &twoFiles{
		io.MultiReader(first, strings.NewReader("\n\x1a\n"), second),
		first,
		second,
	}, size + secondSize, modTime, nil
}

type twoFiles struct {
	io.Reader
	first, second io.Closer
}

func (f *twoFiles) Close() error { return cmp.Or(f.first.Close(), f.second.Close()) }

// newInput lets an import read a file several times. A pipe is kept in memory if it is short enough, because
// raw identifiers must not be written to a disk.
func newInput(file io.Reader, meter *cli.ProgressMeter) (usecase.Input, error) {
	seeker, canSeek := file.(io.ReadSeeker)
	if canSeek {
		_, err := seeker.Seek(0, io.SeekCurrent)
		canSeek = err == nil
	}
	if !canSeek {
		text, err := io.ReadAll(io.LimitReader(file, cli.MaxPipedBytes+1))
		if err != nil {
			return usecase.Input{}, err
		}
		seeker = bytes.NewReader(text)
		if len(text) > cli.MaxPipedBytes {
			open := func() (io.Reader, error) { return meter.CountBytes(io.MultiReader(seeker, file)), nil }
			return usecase.Input{Open: open, CanOpenOnce: true}, nil
		}
	}
	return usecase.Input{Open: func() (io.Reader, error) {
		_, err := seeker.Seek(0, io.SeekStart)
		return meter.CountBytes(seeker), err
	}}, nil
}

// openRejects wraps an import's input. If the input is a rejects file, the returned reader yields
// the original lines, as if they were the whole list. Other input passes through unchanged.
func (o *importOptions) openRejects(cmd *cobra.Command, paths []string, file io.ReadCloser) (io.ReadCloser, error) {
	if err := verifyRejectsPath(cmd, paths, o.rejects); err != nil || len(paths) > 1 {
		return file, err
	}
	buffered := bufio.NewReader(file)
	start, _ := buffered.Peek(40) // any error will recur on the next read
	match := rejectsHeaderPattern.FindSubmatch(start)
	if match == nil {
		if seeker, ok := file.(io.Seeker); ok {
			if _, err := seeker.Seek(0, io.SeekStart); err == nil {
				return file, nil
			}
		}
		return &readCloser{buffered, file}, nil
	}
	if format, _ := cmd.Flags().GetString("format"); client.Format(format).Source() != "" {
		return file, cli.Usagef("file: the input contains only a list's rejected lines, but this format requires the whole list; import the original file again")
	}
	if o.request.Sync {
		cli.Note(cmd, "%s contains only a list's rejected lines, so --sync lifts nothing", paths[0])
		o.request.Sync = false
	}
	if start[0] == 0xEF {
		_, _ = buffered.Discard(3)
	}
	records := csv.NewReader(buffered)
	records.Comma = rune(match[1][0])
	records.LazyQuotes = true
	records.FieldsPerRecord = -1
	return &readCloser{&rejectsReader{in: records, line: 1}, file}, nil
}

// rejectsHeaderPattern matches the start of a rejects file, even after a spreadsheet has saved it.
var rejectsHeaderPattern = regexp.MustCompile(`^(?:\x{FEFF})?"?line"?([,;\t])"?reason"?[,;\t]"?input"?(?:[,;\t\r\n]|$)`)

// verifyRejectsPath returns an error if writing the rejects file would overwrite an input file.
func verifyRejectsPath(cmd *cobra.Command, paths []string, rejectsPath string) error {
	target, err := os.Stat(rejectsPath)
	if err != nil || !target.Mode().IsRegular() {
		return nil // a new file, or a terminal
	}
	for _, path := range paths {
		input, err := os.Stat(path)
		if in, ok := cmd.InOrStdin().(*os.File); ok && path == "-" {
			input, err = in.Stat()
		}
		if err == nil && os.SameFile(input, target) {
			return cli.Usagef("rejects: %s is also an input file; use --rejects to specify a different file", rejectsPath)
		}
	}
	return nil
}

type readCloser struct {
	io.Reader
	io.Closer
}

// rejectsReader extracts the original lines from a rejects file. It inserts blank lines where
// needed, so that each extracted line keeps the line number that it has in the rejects file.
type rejectsReader struct {
	in   *csv.Reader
	line int // number of the next line
	text string
}

func (r *rejectsReader) Read(p []byte) (int, error) {
	for r.text == "" {
		cells, err := r.in.Read()
		if err != nil {
			return 0, err
		}
		line, _ := r.in.FieldPos(0)
		input := ""
		switch {
		case line > 1 && len(cells) > 2:
			input = listfile.Value(cells[2])
		case line == 1 && len(cells) > 3:
			input = listfile.Value(cells[3])
		}
		r.text = strings.Repeat("\n", max(0, line-r.line)) + input + "\n"
		r.line += strings.Count(r.text, "\n")
	}
	n := copy(p, r.text)
	r.text = r.text[n:]
	return n, nil
}

// defaultRejectsPath returns the default name of the rejects file, in the working directory.
func defaultRejectsPath(path string) string {
	if path == "-" {
		path = "stdin"
	}
	return filepath.Base(path) + ".rejects.csv"
}

package main

import (
	"bufio"
	"encoding/csv"
	"errors"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/client/listfile"
	"github.com/risknet/risknet/internal/problem"
)

// rejectsTitles holds the first three column titles of a rejects file. That file collects the lines
// that an import rejected, so that the user can correct and import them. If the input was a table,
// the first row has a fourth cell, which holds the input's header line.
var rejectsTitles = []string{"line", "reason", "input"}

// rejectsFile writes rejected lines. The file is created on the first rejection. It contains raw
// identifiers, so only its owner may read it.
type rejectsFile struct {
	path         string
	header       string // header line of the list, if it is a table
	file         *os.File
	out          *csv.Writer
	firstRejects []client.Reject // the first rejected lines, which are also printed
}

const maxShownRejects = 3

// defaultRejectsPath returns the default name of the rejects file, in the working directory.
func defaultRejectsPath(path string) string {
	if path == "-" {
		path = "stdin"
	}
	return filepath.Base(path) + ".rejects.csv"
}

func (r *rejectsFile) add(reject client.Reject) (err error) {
	if r.file == nil {
		if r.file, err = os.OpenFile(r.path, os.O_CREATE|os.O_TRUNC|os.O_WRONLY, 0o600); err != nil {
			return problem.Errorf("rejects: %w; use --rejects to specify a writable file", err)
		}
		r.out = csv.NewWriter(r.file)
		if err := r.writeRow(rejectsTitles, r.header); err != nil {
			return err
		}
	}
	if len(r.firstRejects) < maxShownRejects {
		r.firstRejects = append(r.firstRejects, reject)
	}
	return r.writeRow([]string{strconv.Itoa(reject.Line), listfile.Cell(reject.Reason), listfile.Cell(reject.Input)}, "")
}

func (r *rejectsFile) writeRow(cells []string, fourthCell string) error {
	if r.header != "" {
		cells = append(slices.Clip(cells), listfile.Cell(fourthCell))
	}
	return r.out.Write(cells)
}

func (r *rejectsFile) name() string {
	if r.file == nil {
		return ""
	}
	return r.path
}

// print prints the first rejected lines and the name of the file. It prints nothing if no line was
// rejected.
func (r *rejectsFile) print(w io.Writer) {
	if r.name() == "" {
		return
	}
	for _, reject := range r.firstRejects {
		printf(w, "  line %d: %s\n", reject.Line, inLocale(reject.Reason, reject.InChinese))
	}
	printf(w, "rejected lines and reasons: %s\n", r.name())
}

func (r *rejectsFile) close() error {
	if r.file == nil {
		return nil
	}
	r.out.Flush()
	return errors.Join(r.out.Error(), r.file.Close())
}

// rejectsHeaderPattern matches the start of a rejects file, even after a spreadsheet has saved it.
var rejectsHeaderPattern = regexp.MustCompile(`^(?:\x{FEFF})?"?line"?([,;\t])"?reason"?[,;\t]"?input"?(?:[,;\t\r\n]|$)`)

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
		return file, usagef("file: the input has only the rejected lines of a list, but this format needs the whole list; import the original file again")
	}
	if o.sync {
		note(cmd, "%s has only the rejected lines of a list, so --sync lifts nothing", paths[0])
		o.sync = false
	}
	if start[0] == 0xEF {
		_, _ = buffered.Discard(3)
	}
	records := csv.NewReader(buffered)
	records.Comma, records.LazyQuotes, records.FieldsPerRecord = rune(match[1][0]), true, -1
	return &readCloser{&rejectsReader{in: records, line: 1}, file}, nil
}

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
			return usagef("rejects: %s is also an input file; use --rejects to specify a different file", rejectsPath)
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

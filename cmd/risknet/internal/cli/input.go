package cli

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"runtime/debug"
	"sync/atomic"
	"time"

	"github.com/spf13/cobra"

	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/sys/wallclock"
)

const (
	// maxInputBytes limits files that are streamed row by row. It allows about a hundred million
	// lines.
	maxInputBytes = 4 << 30
	// MaxIDFileBytes limits files of identifiers, because a hash of every identifier stays in
	// memory. It is enough for two million identifiers, the most that a node can watch.
	MaxIDFileBytes = 128 << 20
	// MaxBytesInMemory limits files whose rows all stay in memory.
	MaxBytesInMemory = 16 << 20
	// softMemoryLimit is the Go runtime's memory limit, in bytes, for commands that read a file.
	softMemoryLimit = 384 << 20
	// stopTimeout is how long a command may keep reading after SIGTERM or Ctrl-C before the process
	// exits.
	stopTimeout = 700 * time.Millisecond
)

// OpenInput opens a file, or standard input if path is "-". It also returns the file's size and
// modification time, which are zero for standard input.
func OpenInput(cmd *cobra.Command, path string) (in io.ReadCloser, size int64, modTime time.Time, err error) {
	return OpenInputUpTo(cmd, path, maxInputBytes)
}

// OpenInputUpTo is like OpenInput with a custom size limit in bytes. For a pipe, the limit is
// enforced while reading.
func OpenInputUpTo(cmd *cobra.Command, path string, limit int64) (in io.ReadCloser, size int64, modTime time.Time, err error) {
	if path == "-" {
		return newInput(cmd.Context(), io.NopCloser(cmd.InOrStdin()), string(StandardInputName), limit), 0, time.Time{}, nil
	}
	file, err := os.Open(path)
	if err != nil {
		return nil, 0, time.Time{}, problem.Errorf("file: %w; specify a readable file", err)
	}
	info, err := file.Stat()
	if err == nil && !info.IsDir() && info.Size() > limit {
		err = tooLargeError(path, limit)
	} else if err != nil || info.IsDir() {
		err = problem.Errorf("file: %s is not a readable file", path)
	}
	if err != nil {
		_ = file.Close()
		return nil, 0, time.Time{}, err
	}
	return newInput(cmd.Context(), file, path, limit), info.Size(), wallclock.At(info.ModTime()), nil
}

func tooLargeError(name string, limit int64) error {
	return problem.Errorf("file: %s is larger than %s MiB, the limit for this command; split it into smaller files",
		InputName(name), FormatCount(limit>>20))
}

// input is a size-limited reader that fails once its context is canceled.
type input struct {
	io.ReadCloser
	ctx              context.Context
	name             string
	limit, remaining int64
	closed           atomic.Bool
}

func newInput(ctx context.Context, in io.ReadCloser, name string, limit int64) *input {
	i := &input{ReadCloser: in, ctx: ctx, name: name, limit: limit, remaining: limit}
	context.AfterFunc(ctx, i.exitIfStuck)
	if os.Getenv("GOMEMLIMIT") == "" {
		debug.SetMemoryLimit(softMemoryLimit)
	}
	return i
}

// exitIfStuck runs after an interrupt. It exits the process if the input is still open after
// stopTimeout, for example because a read of standard input blocks. Every command is safe to kill
// at any time.
func (i *input) exitIfStuck() {
	time.Sleep(stopTimeout)
	if !i.closed.Load() {
		fmt.Fprintln(os.Stderr, "risknet: interrupted")
		os.Exit(1)
	}
}

func (i *input) Read(p []byte) (int, error) {
	if err := i.ctx.Err(); err != nil {
		return 0, err
	}
	n, err := i.ReadCloser.Read(p)
	i.remaining -= int64(n)
	if i.remaining < 0 {
		return 0, tooLargeError(i.name, i.limit)
	}
	return n, err
}

// Seek lets a command read a file twice. It fails for a pipe.
func (i *input) Seek(offset int64, whence int) (int64, error) {
	file, ok := i.ReadCloser.(io.Seeker)
	if !ok {
		return 0, errors.ErrUnsupported
	}
	position, err := file.Seek(offset, whence)
	if err == nil {
		i.remaining = i.limit - position
	}
	return position, err
}

func (i *input) Close() error {
	i.closed.Store(true)
	return i.ReadCloser.Close()
}

// MaxPipedBytes limits how much piped input is buffered in memory.
const MaxPipedBytes = 128 << 20

// OpenSeekable opens a file that will be read twice. Piped input is buffered in memory, because raw
// identifiers must never be written to disk.
func OpenSeekable(cmd *cobra.Command, path string) (io.ReadSeekCloser, error) {
	return OpenSeekableUpTo(cmd, path, maxInputBytes)
}

// OpenSeekableUpTo is like OpenSeekable with a custom size limit in bytes.
func OpenSeekableUpTo(cmd *cobra.Command, path string, limit int64) (io.ReadSeekCloser, error) {
	in, _, _, err := OpenInputUpTo(cmd, path, limit)
	if err != nil {
		return nil, err
	}
	if file, ok := in.(io.ReadSeekCloser); ok {
		if _, err := file.Seek(0, io.SeekCurrent); err == nil {
			return file, nil
		}
	}
	defer in.Close()
	text, err := io.ReadAll(io.LimitReader(in, MaxPipedBytes+1))
	if err != nil {
		return nil, err
	}
	if len(text) > MaxPipedBytes {
		return nil, problem.Errorf("file: piped input is larger than %d MiB, which is too much to buffer, and this command must read its input twice; pass a file name instead", MaxPipedBytes>>20)
	}
	return memoryInput{bytes.NewReader(text)}, nil
}

type memoryInput struct{ *bytes.Reader }

func (memoryInput) Close() error { return nil }

// InputName is the path of an input file, or StandardInputName, as an argument of a message.
type InputName string

const StandardInputName InputName = "standard input"

// Chinese returns the name in Chinese. A path stays as it is.
func (n InputName) Chinese() string {
	if n == StandardInputName {
		return i18n.Textf("{input name}standard input").Chinese()
	}
	return string(n)
}

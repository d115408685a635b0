package main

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

	"github.com/risknet/risknet/internal/wallclock"
)

const (
	// maxInputBytes is the largest size of a file that is read row by row, in bytes. That is about a
	// hundred million lines.
	maxInputBytes = 4 << 30
	// maxIDFileBytes is the largest size of a file of identifiers, in bytes. The command keeps a token
	// for each identifier in memory. A node can watch two million identifiers.
	maxIDFileBytes = 128 << 20
	// maxBytesInMemory is the largest size of a file, in bytes, whose rows all stay in memory.
	maxBytesInMemory = 16 << 20
	// softMemoryLimit is a soft limit, in bytes, for the memory of a command that reads a file. Near the
	// limit, Go collects garbage before it takes more memory. The command can still exceed it.
	softMemoryLimit = 384 << 20
	// stopTimeout is the time in which a command must stop reading after SIGTERM or Ctrl-C. After
	// that, the process ends.
	stopTimeout = 700 * time.Millisecond
)

// openInput opens a file, or standard input for the path -. It also returns the size and the time
// of the file. They are zero for standard input.
func openInput(cmd *cobra.Command, path string) (in io.ReadCloser, size int64, changed time.Time, err error) {
	return openInputUpTo(cmd, path, maxInputBytes)
}

// openInputUpTo does the same as openInput, but with another limit for the size, in bytes. The size
// of a pipe is not known at first, so reading fails there once the limit is exceeded.
func openInputUpTo(cmd *cobra.Command, path string, limit int64) (in io.ReadCloser, size int64, changed time.Time, err error) {
	if path == "-" {
		return newInput(cmd.Context(), io.NopCloser(cmd.InOrStdin()), "standard input", limit), 0, time.Time{}, nil
	}
	file, err := os.Open(path)
	if err != nil {
		return nil, 0, time.Time{}, fmt.Errorf("file: %w; name a file that can be read", err)
	}
	info, err := file.Stat()
	if err == nil && !info.IsDir() && info.Size() > limit {
		err = tooLarge(path, limit)
	} else if err != nil || info.IsDir() {
		err = fmt.Errorf("file: %s is not a file that can be read", path)
	}
	if err != nil {
		_ = file.Close()
		return nil, 0, time.Time{}, err
	}
	return newInput(cmd.Context(), file, path, limit), info.Size(), wallclock.At(info.ModTime()), nil
}

func tooLarge(name string, limit int64) error {
	return fmt.Errorf("file: %s has more than %s MiB, which is the most that this command reads; split it", name, formatCount(limit>>20))
}

// input is a file that a command reads. Reading returns an error once the context of the command
// has ended.
type input struct {
	io.ReadCloser
	ctx              context.Context
	name             string
	limit, remaining int64
	closed           atomic.Bool
}

func newInput(ctx context.Context, in io.ReadCloser, name string, limit int64) *input {
	i := &input{ReadCloser: in, ctx: ctx, name: name, limit: limit, remaining: limit}
	context.AfterFunc(ctx, i.exitIfLate)
	if os.Getenv("GOMEMLIMIT") == "" {
		debug.SetMemoryLimit(softMemoryLimit)
	}
	return i
}

// exitIfLate ends the process if the command is still reading after stopTimeout. It may wait for
// standard input, or unpack a workbook. Nothing is lost, because every command can be ended at any
// time.
func (i *input) exitIfLate() {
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
	if i.remaining -= int64(n); i.remaining < 0 {
		return 0, tooLarge(i.name, i.limit)
	}
	return n, err
}

// Seek lets a command read a file twice. It fails for a pipe.
func (i *input) Seek(offset int64, whence int) (int64, error) {
	file, ok := i.ReadCloser.(io.Seeker)
	if !ok {
		return 0, errors.ErrUnsupported
	}
	at, err := file.Seek(offset, whence)
	if err == nil {
		i.remaining = i.limit - at
	}
	return at, err
}

func (i *input) Close() error {
	i.closed.Store(true)
	return i.ReadCloser.Close()
}

// maxPipedBytes is the largest input from a pipe that is kept in memory, in bytes.
const maxPipedBytes = 128 << 20

// openSeekable opens a file that the command reads twice. It keeps input from a pipe in memory and
// not on the disk, because raw identifiers must never be stored.
func openSeekable(cmd *cobra.Command, path string) (io.ReadSeekCloser, error) {
	in, _, _, err := openInput(cmd, path)
	if err != nil {
		return nil, err
	}
	if file, ok := in.(io.ReadSeekCloser); ok {
		if _, err := file.Seek(0, io.SeekCurrent); err == nil {
			return file, nil
		}
	}
	defer in.Close()
	text, err := io.ReadAll(io.LimitReader(in, maxPipedBytes+1))
	if err != nil {
		return nil, err
	}
	if len(text) > maxPipedBytes {
		return nil, fmt.Errorf("file: more than %d MiB came from a pipe, and this command reads its input twice; give the name of a file", maxPipedBytes>>20)
	}
	return memoryInput{bytes.NewReader(text)}, nil
}

type memoryInput struct{ *bytes.Reader }

func (memoryInput) Close() error { return nil }

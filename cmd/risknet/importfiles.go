package main

import (
	"bytes"
	"cmp"
	"io"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/internal/i18n"
)

// validateImportArgs accepts one file, or the two files that make up the US Treasury's sanctions
// list (OFAC). It also rejects an --expires value that lacks a unit.
func validateImportArgs(cmd *cobra.Command, args []string) error {
	if expiry, _ := cmd.Flags().GetString("expires"); len(expiry) <= 3 && cli.LacksUnit(expiry) { // longer numbers are parsed as times
		return cli.Usagef("expires: %q has no unit; write %sd", expiry, expiry)
	}
	format, _ := cmd.Flags().GetString("format")
	if len(args) > 1 && client.Format(format) != client.FormatOFAC {
		return cli.Usagef("file: %s were given; import one file at a time, and quote file names that contain spaces (only ofac-sdn uses two files, sdn.csv and alt.csv)", i18n.Count(len(args), "file"))
	}
	if len(args) == 2 {
		return nil
	}
	return cobra.ExactArgs(1)(cmd, args)
}

// openInputs opens one or two import files as a single reader. It separates two files with a DOS
// end-of-file character, at which the row reader restarts line numbering. It also returns the total
// size and the earlier of the modification times.
func openInputs(cmd *cobra.Command, paths []string) (io.ReadCloser, int64, time.Time, error) {
	first, size, modTime, err := cli.OpenInput(cmd, paths[0])
	if err != nil || len(paths) == 1 {
		return first, size, modTime, err
	}
	second, secondSize, secondModTime, err := cli.OpenInput(cmd, paths[1])
	if err != nil {
		_ = first.Close()
		return nil, 0, time.Time{}, err
	}
	if modTime.IsZero() || !secondModTime.IsZero() && secondModTime.Before(modTime) {
		modTime = secondModTime
	}
	return &twoFiles{io.MultiReader(first, strings.NewReader("\n\x1a\n"), second), first, second}, size + secondSize, modTime, nil
}

// validateWholeFile scans the whole input before anything is sent. It rejects the file if a heading
// such as "white list" shows that the rows below it must not be listed.
// The returned reader is positioned at the start of the input.
func (o *importOptions) validateWholeFile(cmd *cobra.Command, template client.Report, file io.Reader) (io.Reader, error) {
	if o.DryRun {
		return file, nil
	}
	seeker, ok := file.(io.ReadSeeker)
	if ok {
		_, err := seeker.Seek(0, io.SeekCurrent)
		ok = err == nil
	}
	if !ok {
		text, err := io.ReadAll(io.LimitReader(file, cli.MaxPipedBytes+1))
		if err != nil {
			return nil, err
		}
		if len(text) > cli.MaxPipedBytes {
			cli.Note(cmd, "more than %d MiB came from a pipe, so the list was not checked in advance for sections that must not be imported, such as 白名单 (white list); to enable this check, pass a file name", cli.MaxPipedBytes>>20)
			return io.MultiReader(bytes.NewReader(text), file), nil
		}
		seeker = bytes.NewReader(text)
	}
	if _, isTwoFiles := file.(*twoFiles); isTwoFiles {
		return seeker, nil
	}
	rows, err := o.table.OpenQuietly(seeker, func(in io.Reader, options client.RowOptions) (*client.RowReader, error) {
		return template.OpenRows(in, time.Time{}, options)
	})
	if err == nil { // otherwise the import itself reports the error
		if err := rows.ValidateRest(); err != nil {
			return nil, err
		}
	}
	_, err = seeker.Seek(0, io.SeekStart)
	return seeker, err
}

type twoFiles struct {
	io.Reader
	first, second io.Closer
}

func (f *twoFiles) Close() error { return cmp.Or(f.first.Close(), f.second.Close()) }

// noteSkippedRecordsAndAliases reports the skipped records of an imported list. Some lists have a second file with
// aliases. If that file was not given, noteSkippedRecordsAndAliases warns about it, and reports how many existing
// listings were kept because they might be aliases.
func noteSkippedRecordsAndAliases(cmd *cobra.Command, rows *client.RowReader, result client.ImportResult) {
	cli.NoteSkippedRows(cmd, rows)
	if missingFile := rows.MissingFile(); missingFile != "" {
		cli.Note(cmd, "%s is missing; it contains most of the aliases, so pass it as the second file", missingFile)
	}
	if result.KeptUnnamed > 0 {
		cli.Note(cmd, "kept %s of yours without a list name; import each of these lists with its own --source, and end the rest with risknet list lift",
			i18n.Count(result.KeptUnnamed, "listing"))
	}
	if result.Elsewhere > 0 { // listings kept because the missing file may have them
		cli.Note(cmd, "kept %s not found in the file, because %s may contain the missing identifiers", i18n.Count(result.Elsewhere, "listing"), rows.MissingFile())
	}
}

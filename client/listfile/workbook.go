package listfile

import (
	"archive/zip"
	"bytes"
	"cmp"
	"errors"
	"io"
	"path"
	"strings"

	"github.com/risknet/risknet/internal/problem"
)

// This package parses workbooks itself because it needs to stream rows in bounded memory. The
// Excelize library unpacks all sheets into memory and copies long cells several times. Also, a
// single cell in the last of a sheet's 16,384 columns makes Excelize return 16,384 cells for every
// later row.
//
// The compressed workbook is kept in memory, because raw identifiers must not be written to a
// temporary file.

const (
	maxWorkbookBytes      = 64 << 20  // the compressed file
	maxSheetBytes         = 512 << 20 // a sheet, uncompressed
	maxSharedStringsBytes = 128 << 20 // the shared string table
	maxPartBytes          = 16 << 20  // any other part

	// maxRatio is the maximum compression ratio of a part, as a guard against ZIP bombs. Apache POI
	// uses the same limit.
	maxRatio         = 100
	ratioExemptBytes = 16 << 20 // parts up to this size are exempt from maxRatio
)

var (
	xlsxMagic = []byte("PK\x03\x04")
	xlsMagic  = []byte("\xd0\xcf\x11\xe0\xa1\xb1\x1a\xe1")

	errOldWorkbook = problem.Errorf("file: the workbook is in the old .xls format or is protected by a password; save it as .xlsx or CSV, without a password")
	// errInvalidWorkbook is returned for a damaged workbook or any other ZIP archive.
	errInvalidWorkbook  = problem.Errorf("file: the file is an archive or a damaged .xlsx workbook; unpack the archive, or save the list as CSV")
	errWorkbookTooLarge = problem.Errorf("file: the workbook exceeds %d MiB or is too large when unpacked; save the list as CSV", maxWorkbookBytes>>20)
	errCellTooLong      = problem.Errorf("file: the workbook has a cell that is longer than a spreadsheet allows; delete that cell, or save the list as CSV")
	errNoSheet          = problem.Errorf("file: the workbook has no non-empty sheets")
)

// workbook is an .xlsx file: a ZIP archive of XML parts (ECMA-376).
type workbook struct {
	parts            map[string]*zip.File // by lower-case name
	sheets           []*sheet
	countsFrom1904   bool // days are counted from 1904-01-01 and not from 1900
	needsCalculation bool // the writer asks for all formulas to be calculated on opening
	styles           []numberStyle
	texts            sharedStringTable
}

type sheet struct {
	name     string
	part     string
	isHidden bool
}

func openWorkbook(in io.Reader) (*workbook, error) {
	compressed, err := io.ReadAll(io.LimitReader(in, maxWorkbookBytes+1))
	if err != nil {
		return nil, err
	}
	if len(compressed) > maxWorkbookBytes {
		return nil, errWorkbookTooLarge
	}
	archive, err := zip.NewReader(bytes.NewReader(compressed), int64(len(compressed)))
	if err != nil {
		return nil, errInvalidWorkbook
	}
	b := &workbook{parts: map[string]*zip.File{}}
	for _, f := range archive.File {
		b.parts[strings.ToLower(strings.ReplaceAll(f.Name, `\`, "/"))] = f
	}
	if err := b.readParts(); err != nil {
		return nil, workbookError(err)
	}
	return b, nil
}

// workbookError replaces low-level ZIP and XML errors with errInvalidWorkbook.
func workbookError(err error) error {
	if errors.Is(err, errWorkbookTooLarge) || errors.Is(err, errCellTooLong) {
		return err
	}
	return errInvalidWorkbook
}

// readParts reads the parts that all sheets need, except the shared string table.
func (b *workbook) readParts() error {
	mainPart := "xl/workbook.xml"
	links, err := b.links("_rels/.rels", "")
	if err != nil {
		return err
	}
	for _, l := range links {
		if l.kind == "officeDocument" {
			mainPart = l.part
		}
	}
	if b.parts[mainPart] == nil {
		return errInvalidWorkbook
	}
	folder, file := path.Split(mainPart)
	if links, err = b.links(folder+"_rels/"+file+".rels", folder); err != nil {
		return err
	}
	if err := b.readSheets(mainPart, links); err != nil {
		return err
	}
	for _, l := range links {
		switch {
		case l.kind == "sharedStrings":
			b.texts.part = l.part
		case l.kind == "styles" && b.parts[l.part] != nil:
			if err := b.readStyles(l.part); err != nil {
				return err
			}
		}
	}
	return nil
}

// link is a relationship from one part to another.
type link struct{ id, kind, part string }

func (b *workbook) links(part, folder string) (links []link, err error) {
	if b.parts[part] == nil {
		return nil, nil
	}
	err = b.eachElement(part, maxPartBytes, func(r *xmlReader, e element) error {
		if e.name != "Relationship" {
			return nil
		}
		target := strings.ToLower(e.attribute("Target"))
		if !strings.HasPrefix(target, "/") {
			target = "/" + folder + target
		}
		links = append(links, link{e.attribute("Id"), path.Base(e.attribute("Type")), path.Clean(target)[1:]})
		return nil
	})
	return links, err
}

func (b *workbook) readSheets(part string, links []link) error {
	parts := map[string]string{}
	for _, l := range links {
		if l.kind == "worksheet" { // the other sheets are charts
			parts[l.id] = l.part
		}
	}
	return b.eachElement(part, maxPartBytes, func(r *xmlReader, e element) error {
		switch e.name {
		case "workbookPr":
			date1904 := e.attribute("date1904")
			b.countsFrom1904 = date1904 == "1" || date1904 == "true"
		case "calcPr":
			fullCalc := e.attribute("fullCalcOnLoad")
			b.needsCalculation = fullCalc == "1" || fullCalc == "true"
		case "sheet":
			if part := parts[e.attribute("id")]; b.parts[part] != nil {
				b.sheets = append(b.sheets, &sheet{
					name:     e.attribute("name"),
					part:     part,
					isHidden: cmp.Or(e.attribute("state"), "visible") != "visible",
				})
			}
		}
		return nil
	})
}

// open opens a part of the archive for reading. If the part is too large, it returns an error
// before it unpacks anything.
func (b *workbook) open(part string, limit uint64) (io.ReadCloser, error) {
	f := b.parts[part]
	if f == nil {
		return nil, errInvalidWorkbook
	}
	if size := f.UncompressedSize64; size > limit || size > ratioExemptBytes && size/maxRatio > f.CompressedSize64 {
		return nil, errWorkbookTooLarge
	}
	return f.Open() // reads fail if the declared size is exceeded
}

// eachElement calls visit for each element of a part.
func (b *workbook) eachElement(part string, limit uint64, visit func(*xmlReader, element) error) error {
	in, err := b.open(part, limit)
	if err != nil {
		return err
	}
	defer in.Close()
	r := newXMLReader(in)
	for {
		e, err := r.next()
		if isEOF(err) {
			return nil
		}
		if err == nil {
			err = visit(r, e)
		}
		if err != nil {
			return err
		}
	}
}

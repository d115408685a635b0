package merchants

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"regexp"
	"slices"
	"strings"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client/listfile"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/textform"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/token"
)

// Config is the key merchants of desk.yaml.
type Config struct {
	File string `yaml:"file"`
	// Code is the acquirer's code for numbers that have none.
	Code string `yaml:"code"`
}

// sampleNumber stands for any merchant's number.
const sampleNumber = "4711"

// Validate returns an error for settings that no file can fit.
func (c Config) Validate() error {
	if c.Code == "" {
		return nil
	}
	if _, err := token.Normalise(risk.KindMerchant, c.Code+"/"+sampleNumber); err != nil || c.File == "" {
		return problem.Errorf("merchants.code: not an acquirer code, or merchants.file is not set; for example, {file: merchants.csv, code: \"0102\"}")
	}
	return nil
}

// Tokens is the part of a client that makes tokens. It does that without a call to a node.
type Tokens interface {
	ListedSubject(ctx context.Context, kind risk.Kind, value string) (*apiv1.Subject, error)
}

// File keeps a table as its file is. It is not safe for concurrent use.
type File struct {
	Config
	Tokens Tokens
	Table  *Table

	version string // of the file and the token keys, when they were last read
}

// Result describes a reading of the file. It has no text of the file, so it may be logged.
type Result struct {
	Merchants, LeftOut, FirstLeftOut int
}

// Refresh reads the file if it or the token keys have changed, and returns nil if they have not. After an error,
// the table stays as it was.
func (f *File) Refresh(ctx context.Context) (result *Result, err error) {
	version, err := f.currentVersion(ctx)
	if err == nil && version == f.version {
		return nil, f.Table.Err()
	}
	f.version = version
	if err == nil {
		result, err = f.read(ctx)
	}
	f.Table.err.Store(&err)
	return result, err
}

func (f *File) currentVersion(ctx context.Context) (string, error) {
	file, err := os.Open(f.File)
	if err != nil {
		return "", problem.Errorf("merchants.file: %w; specify a table that the desk can read", err)
	}
	defer file.Close()
	info, err := file.Stat()
	if err != nil {
		return "", fmt.Errorf("merchants.file: %w", err)
	}
	sample, err := f.Tokens.ListedSubject(ctx, risk.KindMerchant, "0102/"+sampleNumber)
	return fmt.Sprint(info.ModTime().UnixNano(), info.Size(), sample.GetTokens()), err
}

var fields = []listfile.Field{
	{Name: "merchant", Titles: "mid mch_id mchid mchnt_cd sub_mch_id 子商户号 商户编码", FallbackTitles: "number id 编号"},
	{
		Name: "merchant_name", PreferredTitles: "merchant_name 商户名称 商户名 商户中文名称 特约商户名称",
		Titles: "name 名称 商户全称 mch_name mchnt_name", FallbackTitles: "short_name 商户简称",
	},
}

// errNoTable replaces the reader's errors, which may quote a merchant.
var errNoTable = problem.Errorf("merchants.file: must be a CSV or Excel table with one column of numbers and one of names; use the headers merchant and name, or 商户号 and 商户名称")

func (f *File) read(ctx context.Context) (*Result, error) {
	file, err := os.Open(f.File)
	if err != nil {
		return nil, problem.Errorf("merchants.file: %w; specify a table that the desk can read", err)
	}
	defer file.Close()
	rows, err := listfile.NewRowReader(file, listfile.RowOptions{Format: listfile.FormatCSV}.WithFields(fields))
	if err != nil {
		return nil, errNoTable
	}
	number, name := columnOf(rows, "merchant"), columnOf(rows, "merchant_name")
	if number < 0 || name < 0 {
		return nil, errNoTable
	}
	next, result := &content{byToken: map[risk.Token]*Merchant{}, byOwner: map[string][]*Merchant{}}, &Result{}
	byLine := map[int]*Merchant{}
	for {
		row, err := rows.Next()
		switch {
		case errors.Is(err, io.EOF):
			next.readOwners(ctx, f.Tokens, io.NewSectionReader(file, 0, math.MaxInt64), byLine)
			return result, f.publish(next, result)
		case err != nil:
			return nil, problem.Errorf("merchants.file: cannot be read after %d merchants; save the table again", len(next.all))
		case row.Fault == "":
			byLine[row.Line] = next.add(ctx, f, row.Cells[number], row.Cells[name])
		}
		if byLine[row.Line] == nil {
			result.noteLeftOut(row.Line)
		}
	}
}

func columnOf(rows *listfile.RowReader, field string) int {
	return slices.IndexFunc(rows.Columns, func(c listfile.Column) bool { return c.Field == field })
}

func (r *Result) noteLeftOut(line int) {
	if r.LeftOut == 0 {
		r.FirstLeftOut = line
	}
	r.LeftOut++
}

// rounded matches a number that a spreadsheet has saved as 8.98E+14.
var rounded = regexp.MustCompile(`/\d(\.\d+)?[eE]\+\d+$`)

// withCode adds the acquirer's code, or gives it back the zeros that a spreadsheet has cut off.
func (c Config) withCode(number string) string {
	code, rest, hasCode := strings.Cut(number, "/")
	switch {
	case c.Code == "":
	case !hasCode:
		return c.Code + "/" + number
	case code == strings.TrimLeft(c.Code, "0"):
		return c.Code + "/" + rest
	}
	return number
}

// add returns the merchant of a row, or nil if its number is unreadable. It keeps the first row of a merchant.
func (c *content) add(ctx context.Context, f *File, number, name string) *Merchant {
	number = f.withCode(listfile.NormaliseNumberOrID(number))
	if rounded.MatchString(number) {
		return nil
	}
	subject, err := f.Tokens.ListedSubject(ctx, risk.KindMerchant, number)
	if err != nil {
		return nil
	}
	if first := c.byToken[risk.Token(subject.Tokens[0].Token)]; first != nil {
		return first
	}
	name = textform.OneLine(name)
	m := &Merchant{Number: strings.Clone(number), Name: strings.Clone(name), Subject: subject, folded: fold(name)}
	c.all = append(c.all, m)
	for _, t := range subject.Tokens {
		c.byToken[risk.Token(t.Token)] = m
	}
	return m
}

func (f *File) publish(next *content, result *Result) error {
	if result.Merchants = len(next.all); result.Merchants == 0 {
		return problem.Errorf("merchants.file: contains no merchant numbers such as 0102/4711; if the numbers lack your acquirer code, set merchants.code")
	}
	f.Table.current.Store(next)
	return nil
}

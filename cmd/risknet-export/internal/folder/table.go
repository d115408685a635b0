package folder

import (
	"crypto/rand"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/parquet-go/parquet-go"

	"github.com/risknet/risknet/internal/sys/durable"
)

const (
	// Tokens are personal data, so only the owner's group may read them.
	dirMode, fileMode = 0o750, 0o640
	// rowGroupRows bounds the memory of an open file.
	rowGroupRows = 100_000
	maxFileRows  = 2_000_000
	// maxOpenFiles is reached only while old records are read, from logs that are at different days.
	maxOpenFiles = 8
	oneDay       = 24 * time.Hour
)

// writerOptions choose the oldest forms of Parquet, because Hive 2 and Spark 2 lack the newer ones, such as zstd.
var writerOptions = []parquet.WriterOption{
	parquet.Compression(&parquet.Gzip),
	parquet.DataPageVersion(1),
	parquet.DefaultEncodingFor(parquet.ByteArray, &parquet.Plain),
	parquet.MaxRowsPerRowGroup(rowGroupRows),
}

// table is the folder of one table.
type table[Row any] struct {
	dir, scratch string
	timeOf       func(*Row) time.Time
	open         map[time.Time]*partFile[Row] // by day
}

// partFile is an unfinished file.
type partFile[Row any] struct {
	file   *os.File
	writer *parquet.GenericWriter[Row]
	rows   int
}

func newTable[Row any](dir, scratch string, timeOf func(*Row) time.Time) *table[Row] {
	return &table[Row]{dir: dir, scratch: scratch, timeOf: timeOf, open: map[time.Time]*partFile[Row]{}}
}

// create gives a table without files an empty one. Readers take the columns from a file, and fail without any.
func (t *table[Row]) create() error {
	if err := makeDir(t.dir); err != nil {
		return err
	}
	days, err := os.ReadDir(t.dir)
	if err != nil || len(days) > 0 {
		return err
	}
	if _, err := t.fileOf(time.Now().UTC().Truncate(oneDay)); err != nil {
		return err
	}
	return t.completeAll()
}

func (t *table[Row]) write(list []Row) error {
	for len(list) > 0 {
		day := t.dayOf(&list[0])
		count := 1
		for count < len(list) && t.dayOf(&list[count]).Equal(day) {
			count++
		}
		if err := t.writeDay(day, list[:count]); err != nil {
			return err
		}
		list = list[count:]
	}
	return nil
}

func (t *table[Row]) dayOf(row *Row) time.Time { return t.timeOf(row).UTC().Truncate(oneDay) }

func (t *table[Row]) writeDay(day time.Time, list []Row) error {
	part, err := t.fileOf(day)
	if err != nil {
		return err
	}
	if _, err := part.writer.Write(list); err != nil {
		return err
	}
	part.rows += len(list)
	if part.rows >= maxFileRows {
		return t.complete(day)
	}
	return nil
}

func (t *table[Row]) fileOf(day time.Time) (*partFile[Row], error) {
	if part := t.open[day]; part != nil {
		return part, nil
	}
	if len(t.open) >= maxOpenFiles {
		if err := t.completeAll(); err != nil {
			return nil, err
		}
	}
	name := time.Now().UTC().Format("20060102T150405") + "-" + strings.ToLower(rand.Text()[:12])
	file, err := os.OpenFile(filepath.Join(t.scratch, name), os.O_CREATE|os.O_EXCL|os.O_RDWR, fileMode)
	if err != nil {
		return nil, err
	}
	t.open[day] = &partFile[Row]{file: file, writer: parquet.NewGenericWriter[Row](file, writerOptions...)}
	return t.open[day], nil
}

func (t *table[Row]) completeAll() error {
	for day := range t.open {
		if err := t.complete(day); err != nil {
			return err
		}
	}
	return nil
}

// complete moves a day's file into the table, once it is whole and on the disk.
func (t *table[Row]) complete(day time.Time) error {
	part := t.open[day]
	if err := part.writer.Close(); err != nil {
		return err
	}
	if err := removeTypeLengths(part.file); err != nil {
		return err
	}
	if err := part.file.Sync(); err != nil {
		return err
	}
	if err := part.file.Close(); err != nil {
		return err
	}
	dayDir := filepath.Join(t.dir, "day="+day.Format(time.DateOnly))
	if err := makeDir(dayDir); err != nil {
		return err
	}
	if err := os.Rename(part.file.Name(), filepath.Join(dayDir, filepath.Base(part.file.Name())+".parquet")); err != nil {
		return err
	}
	delete(t.open, day)
	return durable.SyncDir(dayDir)
}

func (t *table[Row]) discard() (err error) {
	for _, part := range t.open {
		_ = part.file.Close() // a failed completion may have closed it
		err = errors.Join(err, os.Remove(part.file.Name()))
	}
	clear(t.open)
	return err
}

// makeDir makes a directory that outlasts a power cut.
func makeDir(dir string) error {
	if err := os.MkdirAll(dir, dirMode); err != nil {
		return err
	}
	return durable.SyncDir(filepath.Dir(dir))
}

package folder

import (
	"encoding/binary"
	"fmt"
	"io"
	"os"

	"github.com/parquet-go/parquet-go/encoding/thrift"
	"github.com/parquet-go/parquet-go/format"
)

// A Parquet file ends with its footer, the footer's length in four bytes, and the magic.
const (
	magic        = "PAR1"
	trailerBytes = int64(4 + len(magic))
)

// removeTypeLengths rewrites the footer of a finished file. parquet-go always writes a type_length for numbers and
// booleans. Hive 2.3 and 3.1 then reject the file, because its schema differs from the one that they request.
func removeTypeLengths(file *os.File) error {
	footer, start, err := readFooter(file)
	if err != nil {
		return fmt.Errorf("read the footer of %s: %w", file.Name(), err)
	}
	for i := range footer.Schema {
		if column := &footer.Schema[i]; column.Type.V != format.FixedLenByteArray {
			column.TypeLength = thrift.Null[int32]{}
		}
	}
	tail, err := thrift.Marshal(new(thrift.CompactProtocol), footer)
	if err != nil {
		return fmt.Errorf("encode the footer of %s: %w", file.Name(), err)
	}
	tail = binary.LittleEndian.AppendUint32(tail, uint32(len(tail)))
	tail = append(tail, magic...)
	if _, err := file.WriteAt(tail, start); err != nil {
		return err
	}
	return file.Truncate(start + int64(len(tail)))
}

// readFooter returns the footer and its offset.
func readFooter(file *os.File) (footer *format.FileMetaData, start int64, err error) {
	end, err := file.Seek(-trailerBytes, io.SeekEnd)
	if err != nil {
		return nil, 0, err
	}
	var length uint32
	if err := binary.Read(file, binary.LittleEndian, &length); err != nil {
		return nil, 0, err
	}
	start = end - int64(length)
	encoded := make([]byte, length)
	if _, err := file.ReadAt(encoded, start); err != nil {
		return nil, 0, err
	}
	footer = &format.FileMetaData{}
	return footer, start, thrift.Unmarshal(new(thrift.CompactProtocol), encoded, footer)
}

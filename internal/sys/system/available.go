package system

import (
	"io/fs"
	"os"
	"strconv"
	"strings"
)

// AvailableMemory returns how many more bytes this process can use without swapping or hitting a limit,
// or 0 if this is not known. Unlike [Memory], it accounts for other programs and for ulimit.
func AvailableMemory() uint64 { return readAvailableMemory(os.DirFS("/")) }

func readAvailableMemory(root fs.FS) uint64 {
	available := readMemoryLimit(root)
	limitTo := func(bytes uint64) {
		if available == 0 || bytes < available {
			available = max(1, bytes)
		}
	}
	if kilobytes, ok := readNumberAfter(root, "proc/meminfo", "MemAvailable:"); ok {
		limitTo(kilobytes << 10)
	}
	for limitLabel, usageLabel := range map[string]string{"Max address space": "VmSize:", "Max data size": "VmData:"} {
		if limit, ok := readNumberAfter(root, "proc/self/limits", limitLabel); ok {
			usedKilobytes, _ := readNumberAfter(root, "proc/self/status", usageLabel)
			limitTo(limit - min(limit, usedKilobytes<<10))
		}
	}
	return available
}

// readNumberAfter returns the first number in the line that begins with a label. ok is false if there is
// no such line, or if it says "unlimited".
func readNumberAfter(root fs.FS, file, label string) (number uint64, ok bool) {
	text, _ := fs.ReadFile(root, file)
	for line := range strings.Lines(string(text)) {
		if rest, found := strings.CutPrefix(line, label); found {
			word, _, _ := strings.Cut(strings.TrimSpace(rest), " ")
			number, err := strconv.ParseUint(word, 10, 64)
			return number, err == nil
		}
	}
	return 0, false
}

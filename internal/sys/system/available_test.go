package system

import (
	"testing"
	"testing/fstest"
)

func TestAvailableMemoryIsTheTightestLimit(t *testing.T) {
	const meminfo, status = "MemTotal: 9000 kB\nMemAvailable:    8000 kB\n", "VmSize:\t 3000 kB\nVmData:\t 1000 kB\n"
	for name, c := range map[string]struct {
		limits, cgroup string
		want           uint64
	}{
		"other programs": {"Max address space  unlimited  unlimited  bytes\n", "max", 8000 << 10},
		"a container":    {"", "4096\n", 4096},
		"ulimit -v":      {"Max address space  5120000  unlimited  bytes\n", "max", 2000 << 10},
		"ulimit -d":      {"Max data size  5120000  unlimited  bytes\n", "max", 4000 << 10},
	} {
		root := fstest.MapFS{}
		for path, text := range map[string]string{
			"proc/meminfo": meminfo, "proc/self/status": status, "proc/self/limits": c.limits, "proc/self/cgroup": "0::/\n", "sys/fs/cgroup/memory.max": c.cgroup,
		} {
			root[path] = &fstest.MapFile{Data: []byte(text)}
		}
		if got := readAvailableMemory(root); got != c.want {
			t.Errorf("%s: got %d, want %d", name, got, c.want)
		}
	}
	if got := readAvailableMemory(fstest.MapFS{}); got != 0 {
		t.Errorf("without /proc: got %d, want 0", got)
	}
}

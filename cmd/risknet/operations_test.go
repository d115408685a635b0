package main

import (
	"bytes"
	"context"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"
)

// guideBlock is one fenced block of a page, and the line that it begins at.
type guideBlock struct {
	line int
	kind string // sh for commands
	file string // optional file name, such as c.yaml in ```yaml c.yaml
	text string
}

var fencedBlock = regexp.MustCompile("(?ms)^```([a-z]+)(?: (\\S+))?\n(.*?)^```$")

func guideBlocks(text string) []guideBlock {
	var blocks []guideBlock
	line, offset := 1, 0
	for _, match := range fencedBlock.FindAllStringSubmatchIndex(text, -1) {
		line, offset = line+strings.Count(text[offset:match[6]], "\n"), match[6]
		b := guideBlock{line: line, kind: text[match[2]:match[3]], text: text[match[6]:match[7]]}
		if match[4] >= 0 {
			b.file = text[match[4]:match[5]]
		}
		blocks = append(blocks, b)
	}
	return blocks
}

func isShell(b guideBlock) bool { return b.kind == "sh" }

const blockMark = "--- block "

func runGuide(ctx context.Context, dir, script string) (string, error) {
	cmd := exec.CommandContext(ctx, "bash", "-c", script)
	cmd.Dir = dir
	return runCommand(cmd)
}

// runCommand runs cmd and returns its output. If cmd's context ends, it kills cmd's process group.
// Nodes keep running, because they are in separate process groups.
func runCommand(cmd *exec.Cmd) (string, error) {
	var out bytes.Buffer
	cmd.Stdout, cmd.Stderr = &out, &out
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
	cmd.WaitDelay = 5 * time.Second
	err := cmd.Run()
	return out.String(), err
}

func TestGuideBlocksHaveLineNumbers(t *testing.T) {
	blocks := guideBlocks("# x\n\n```sh\na\nb\n```\n\n```yaml c.yaml\nc: d\n```\n\n```sh\ne\n```\n")
	if !slices.Equal(blocks, []guideBlock{{4, "sh", "", "a\nb\n"}, {9, "yaml", "c.yaml", "c: d\n"}, {13, "sh", "", "e\n"}}) {
		t.Errorf("%+v", blocks)
	}
}

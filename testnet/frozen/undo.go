package main

import "strings"

// makeUndos has the hub import three lists, and undo the second import. It returns the range of the
// third import, which a test undoes. For that, the node must still have the earlier versions of the
// listings.
func (s *fixtureBuilder) makeUndos() (undoableRange string) {
	importList := func(note string, devices ...string) string {
		output := s.run("hub", strings.Join(devices, "\n")+"\n",
			"list", "import", "--kind", "device", "--source", "undo", "--note", note, "--sync", "--yes", "-")
		return s.parseReply(output).UndoRange
	}
	importList(noteBeforeUndo, revisedDevice, liftedDevice)
	wrongImport := importList("undone by the release", revisedDevice, "fixture-undone")
	s.run("hub", "", "list", "undo", wrongImport, "--yes")
	return importList("can be undone", revisedDevice, addedDevice)
}

// The last import of makeUndos revises, lifts and adds the listings of these devices.
const (
	revisedDevice = "fixture-undo-revised"
	liftedDevice  = "fixture-undo-lifted"
	addedDevice   = "fixture-undo-added"
)

// noteBeforeUndo is the note of revisedDevice and liftedDevice before that import.
const noteBeforeUndo = "the first version"

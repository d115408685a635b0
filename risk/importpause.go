package risk

import "time"

// ImportPause is the maximum gap between two commands of the same import. A command after a
// longer gap is shown as a new import, or as a new run of an interrupted one. The limit is short
// so that an [Undo] of a bad import does not also revert the reporter's next import.
const ImportPause = 2 * time.Second

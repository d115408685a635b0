// Package released pins what programs, scripts and files rely on. It has only tests.
//
// testdata/surface uses the promised Go names. The folder of the newest release lists the rest:
//
//	risknet/v1    the .proto files, which .ci/consistency compares with today's
//	commands.txt  commands and flags
//	routes.txt    gRPC methods and HTTP patterns of a node; desk-routes.txt has those of the desk
//	metrics.txt   names of metrics, also of the desk
//	json.txt      names in JSON, also of types that are not exported
//	java.txt      classes and members of the libraries for Java
//	spring.txt    properties and metrics of the Spring starter
//	python.txt    names, parameters, fields and values of the library for Python
//	chart.txt     values of the Helm chart, with their defaults and limits
//	export.txt    flags, exit codes, position files, columns and topics of risknet-export
//
// Settings are stored data, so every release keeps its node.yaml, profile.yaml and desk.yaml, which
// set each key that it knew.
//
// The tests of examples read the lists of the libraries, those of internal/testkit/publicnames the
// chart's, those of cmd/risknet-export its own, and those of cmd/risknet the other files. The command
// in testnet/released/freeze writes a release's folder.
//
// SHA256SUMS has the checksum of each of these files, and of the stored data in
// testnet/frozen/testdata. A test fails if a file is changed, missing or not listed.
//
// These are not pinned: structs written without field names, numbers that are limits or sizes, the
// addresses of the console's pages, and the defaults of the libraries' settings. Each new call adds a
// method to the client interfaces that gRPC generates, so a stand-in must embed the interface.
package released

// Package released holds later versions to what programs, scripts and files rely on
// in each released one. It has tests alone.
//
// For a release named R, such as v0.1.0:
//
//	R_test.go       a program that uses every exported name of each package, with its type;
//	                it has to compile, and the names in JSON have to be the same;
//	                from v0.5.0 on, it omits what earlier programs already use
//	R/v1            the .proto files, with which .ci/run compares those of today
//	R/commands.txt  commands and flags
//	R/node.yaml     a configuration that sets each key; R/profile.yaml and R/desk.yaml likewise
//	R/routes.txt    gRPC methods and HTTP patterns of a node; R/desk-routes.txt those of the desk
//	R/metrics.txt   names of metrics, also of the desk
//	R/json.txt      names in JSON, also of types that are not exported
//	R/java.txt      classes and members of the libraries for Java
//	R/spring.txt    properties and metrics of the Spring starter
//	R/python.txt    names, parameters, fields and values of the library for Python
//	R/chart.txt     values of the Helm chart, with their defaults and limits
//	R/export.txt    flags, exit codes, position files, columns and topics of risknet-export
//
// A release has no file for a part that it lacks. The tests of examples read the lists of the libraries,
// those of internal/testkit/publicnames the chart's, those of cmd/risknet-export its own, and those of
// cmd/risknet the other texts. The command in released/freeze writes all of it.
//
// SHA256SUMS has the checksum of each of these files, and of the stored data in
// testnet/frozen/testdata. A test fails if a file is changed, missing or not listed.
//
// What is not held: structs written without field names, numbers that are limits or
// sizes, and who implements the client interfaces that gRPC generates: each new call
// adds a method to those, so embed the interface in what stands in for it. Nor are the addresses
// of the console's pages, and the defaults of the libraries' settings.
//
// This package is kept working, but is not meant for new programs. They use ask, client and api/v1,
// and the types that those three expose.
package released

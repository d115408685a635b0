module github.com/risknet/risknet/examples/iso8583

go 1.27.0

require (
	github.com/moov-io/iso8583 v0.27.0
	github.com/moov-io/iso8583-connection v0.9.0
	github.com/risknet/risknet v0.0.0
	golang.org/x/text v0.45.0
)

require (
	github.com/yerden/go-util v1.1.4 // indirect
	go.yaml.in/yaml/v3 v3.0.6 // indirect
	golang.org/x/net v0.65.0 // indirect
	gopkg.in/yaml.v3 v3.0.1 // indirect
)

replace github.com/risknet/risknet => ../..

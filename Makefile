# Shortcuts for the scripts in .ci. CONTRIBUTING.md describes them.

.PHONY: build demo quick test lint check

build:
	.ci/go build -o cdkd-action ./cmd/cdkd-action

demo:
	.ci/go run ./cmd/action demo

quick:
	.ci/quick

test:
	.ci/go test ./...

lint:
	bash .ci/run lint

check:
	bash .ci/run

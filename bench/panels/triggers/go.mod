module triggers

go 1.21

require (
	github.com/nektos/act v0.2.61
	gopkg.in/yaml.v3 v3.0.1
)

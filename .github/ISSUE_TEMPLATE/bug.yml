name: Something went wrong
description: A deploy, diff or destroy did not do what it should
labels: [bug]
body:
  - type: markdown
    attributes:
      value: |
        A vulnerability? Please report it privately instead: see SECURITY.md.
        Take account numbers and values that matter out of what you paste.
  - type: input
    id: version
    attributes:
      label: Version
      description: The tag in `uses:`, or the digest of the image
    validations:
      required: true
  - type: textarea
    id: step
    attributes:
      label: The step
      description: The `uses:` step of the workflow with its inputs, or the command line
      render: yaml
    validations:
      required: true
  - type: textarea
    id: happened
    attributes:
      label: What happened
      description: What you expected, what came instead, and the log of a run with `verbose`
    validations:
      required: true
  - type: textarea
    id: template
    attributes:
      label: The resource
      description: The resource's part of the template in cdk.out, when it is about one
      render: json
  - type: dropdown
    id: state
    attributes:
      label: What was left behind
      options:
        - Nothing, or not known
        - A lock that was not released
        - Resources that the state does not know
        - State that does not match the resources
    validations:
      required: true

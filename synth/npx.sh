#!/bin/sh
# The CDK starts esbuild through npx for each NodejsFunction, which takes longer than bundling it.
# Remove this once https://github.com/aws/aws-cdk/pull/37380 is released.
if [ "$1 $2" = "--no-install esbuild" ] && [ -x node_modules/.bin/esbuild ]; then
	shift 2
	exec node_modules/.bin/esbuild "$@"
fi
exec "$(cat "$0.original")" "$@"

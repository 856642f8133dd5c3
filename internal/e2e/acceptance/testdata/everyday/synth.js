// Loading the CDK takes longer than synthesis, so one process synthesizes many commits.
//
//   node synth.js list FILE    describes the apps in FILE
//   node synth.js synth FILE   synthesizes the commits that FILE lists
//
// An app exports build(app, on, copy), where on.NAME is true if the commit has that edit and
// copy is an appCopy of bystanders_test.go. It also exports:
//
//   edits        the kind of each edit; see editKind in history_test.go
//   service      the service that rejects a request in some histories
//   deployFlags  additional flags
//   runCode      whether its custom resource handlers run
'use strict';
const fs = require('node:fs');
const path = require('node:path');
const cdk = require('aws-cdk-lib');

const apps = Object.fromEntries(fs.readdirSync(path.join(__dirname, 'apps')).map((file) => [path.basename(file, '.js'), require(`./apps/${file}`)]));

// The sandbox rejects this parameter, after all other changes of the last stack.
function addMistake(app) {
  const stack = app.node.children.filter(cdk.Stack.isStack).at(-1);
  const others = stack.node.children;
  new cdk.aws_ssm.StringParameter(stack, 'Mistake', { stringValue: 'REJECTED-BY-AWS' }).node.addDependency(...others);
}

// No other stack refers to this one.
function addCommonStack(app) {
  new cdk.aws_iam.Role(new cdk.Stack(app, 'Ci'), 'Builder', { assumedBy: new cdk.aws_iam.AccountRootPrincipal() });
}

const [command, file] = process.argv.slice(2);
if (command === 'list') {
  fs.writeFileSync(file, JSON.stringify(Object.entries(apps).map(([name, app]) => ({ name, ...app }))));
} else {
  for (const { App, Copy, Edits, Dir } of JSON.parse(fs.readFileSync(file))) {
    const on = Object.fromEntries((Edits ?? []).map((edit) => [edit, true]));
    const outdir = fs.mkdtempSync(`${Dir}-partial-`);
    const app = new cdk.App({ outdir, stackTraces: false, treeMetadata: false, postCliContext: { copy: Copy, 'aws:cdk:enable-path-metadata': true } });
    if (Copy === 'dev' || Copy === 'prod') addCommonStack(app);
    if (Copy === 'legacy') new cdk.Stack(app, 'Named-legacy');
    else apps[App].build(app, on, Copy);
    if (on.mistake) addMistake(app);
    app.synth();
    fs.renameSync(outdir, Dir);
  }
}

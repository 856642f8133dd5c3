// Reads cdkd-environments.json. It must accept the same texts as the Go package internal/environments.
const fs = require('node:fs');
const { Failure } = require('./annotations.cjs');

const FILE = 'cdkd-environments.json';
const MEMBERS = ['name', 'account', 'region', 'context', 'variables', 'stacks', 'deploy', 'branch'];
const MEMBER_THAT_SETS = { CDK_DEFAULT_ACCOUNT: 'account', CDK_DEFAULT_REGION: 'region', AWS_REGION: 'region', AWS_DEFAULT_REGION: 'region' };
const REFERENCE = /^\$\{([A-Za-z_]\w*)\}$/;

const quote = JSON.stringify;

function demand(condition, problem) {
  if (!condition) throw new Failure(problem);
}

// within adds the place to the message of a failure.
function within(place, action) {
  try {
    return action();
  } catch (error) {
    throw error instanceof Failure ? new Failure(`${place}: ${error.message}`) : error;
  }
}

function decode(bytes) {
  const problem = 'the text is not UTF-8 or UTF-16; open the file in an editor and save it as UTF-8';
  const mark = bytes.subarray(0, 2).toString('hex');
  let text;
  try {
    if (mark === 'feff') bytes.swap16();
    text = new TextDecoder(mark === 'feff' || mark === 'fffe' ? 'utf-16le' : 'utf-8', { fatal: true }).decode(bytes);
  } catch {
    throw new Failure(problem);
  }
  demand(!text.includes('\0'), problem);
  return text;
}

// JSON.parse would keep the last of two members with one name.
function parseJSON(text) {
  let document;
  try {
    document = JSON.parse(text);
  } catch (error) {
    throw new Failure(`not JSON: ${error.message}`);
  }
  const open = [];
  for (const [token, string, colon] of text.matchAll(/("(?:[^"\\]|\\.)*")(\s*:)?|[{}]/g)) {
    if (token === '{') open.push(new Set());
    if (token === '}') open.pop();
    if (!colon) continue;
    demand(!open.at(-1).has(JSON.parse(string)), `${string} appears twice`);
    open.at(-1).add(JSON.parse(string));
  }
  return document;
}

function members(value) {
  demand(value instanceof Object && !Array.isArray(value), 'expected an object');
  return Object.entries(value);
}

function strings(entries) {
  for (const [key, value] of entries) demand(typeof value === 'string', `${quote(key)} must be a string, in quotes`);
  return entries;
}

function parseEnvironment(entry) {
  for (const [key] of members(entry)) {
    demand(MEMBERS.includes(key), `unknown member ${quote(key)}; the members are name, account, region, context, variables, stacks, deploy and branch`);
  }
  const { name = '', account = '', region = '', context = {}, variables = {}, stacks, deploy = '', branch = '' } = entry;
  strings(members({ name, account, region, deploy, branch }));
  demand(/^[A-Za-z][\w-]*$/.test(name), `the name ${quote(name)} must start with a letter, and have only letters, digits, - and _`);
  const environment = checkValues({
    name,
    account,
    region,
    context: within('context', () => strings(members(context))),
    variables: within('variables', () => strings(members(variables))),
    stacks,
    deploy,
    branch,
  });
  checkFlow(environment);
  if (stacks !== undefined) checkStacks(environment);
  return environment;
}

function checkFlow({ deploy, branch }) {
  demand(['', 'push', 'manual', 'never'].includes(deploy), `"deploy" must be push, manual or never, not ${quote(deploy)}`);
  const isBranch = /^\w[\w-]*([./]\w[\w-]*)*$/.test(branch) && !branch.startsWith('refs/');
  demand(branch === '' || isBranch, `the branch ${quote(branch)} must be a name such as develop, without wildcards or refs/heads/`);
}

function checkStacks({ stacks, account, region, context, variables }) {
  demand(Array.isArray(stacks), '"stacks" must be a list of patterns, such as ["Prod/**"]');
  for (const pattern of stacks) {
    demand(typeof pattern === 'string' && /^!?[^!\x00-\x1f][^\x00-\x1f]*$/.test(pattern), `${quote(pattern)} is not a pattern of stacks`);
  }
  demand(stacks.some((pattern) => !pattern.startsWith('!')), '"stacks" needs a pattern that is not an exclusion, such as "Prod/**"');
  const hasSettings = account || region || context.length > 0 || variables.length > 0;
  demand(!hasSettings, '"stacks" names a part of one synthesis, so it cannot be combined with account, region, context or variables');
}

function checkValues(environment) {
  const { account, region, context, variables } = environment;
  const isEmptyOr = (valid, text) => text === '' || valid.test(text) || REFERENCE.test(text);
  demand(isEmptyOr(/^\d{12}$/, account), `the account ${quote(account)} must have 12 digits`);
  demand(isEmptyOr(/^[a-z]+(-[a-z]+)+-\d+$/, region), `the region ${quote(region)} must be a name such as us-east-1`);
  for (const [key] of context) demand(key !== '' && !key.includes('='), `${quote(key)} is not a context key`);
  for (const [name] of variables) {
    demand(/^[A-Za-z_]\w*$/.test(name), `${quote(name)} is not the name of a variable`);
    demand(!Object.hasOwn(MEMBER_THAT_SETS, name), `remove the variable ${name}, and set ${quote(MEMBER_THAT_SETS[name])} beside "name" instead`);
  }
  return environment;
}

function parse(bytes) {
  const document = parseJSON(decode(bytes));
  for (const [key] of members(document)) demand(key === 'environments', `unknown member ${quote(key)}; the only one is "environments"`);
  const list = document.environments;
  demand(Array.isArray(list) && list.length > 0, '"environments" must list at least one environment');
  const all = list.map((entry, index) => within(`environment ${index + 1}`, () => parseEnvironment(entry)));
  // Each name is a folder, and some file systems ignore letter case.
  const folders = all.map(({ name }) => name.toLowerCase());
  all.forEach(({ name }, index) => demand(folders.indexOf(folders[index]) === index, `two environments are named ${name}`));
  for (const { name, stacks } of all) {
    demand(!stacks === !all[0].stacks, `only one of the environments ${all[0].name} and ${name} has "stacks"; give it to all or to none`);
  }
  return all;
}

function resolve(environment) {
  const { account, region, context, variables } = environment;
  const read = (value) => {
    const variable = REFERENCE.exec(value)?.[1];
    if (!variable) return value;
    const isSet = Object.hasOwn(process.env, variable) && process.env[variable] !== '';
    demand(isSet, `it reads the variable ${variable}, which is unset or empty. Set ${variable} under env in this job.`);
    return process.env[variable];
  };
  const readAll = (entries) => entries.map(([key, value]) => [key, read(value)]);
  return checkValues({ ...environment, account: read(account), region: read(region), context: readAll(context), variables: readAll(variables) });
}

// readEnvironments returns the environments that workflows do not skip, in the file's order, with the values of
// the job's variables. Their context and variables are lists of [name, value].
function readEnvironments() {
  return within(FILE, () => {
    const used = parse(fs.readFileSync(FILE)).filter(({ deploy }) => deploy !== 'never');
    demand(used.length > 0, 'every environment has "deploy": "never", so there is nothing to synthesize');
    return used.map((environment) => within(`environment ${environment.name}`, () => resolve(environment)));
  });
}

// namesParts reports whether the file's entries only name parts of one synthesis.
function namesParts() {
  try {
    return parse(fs.readFileSync(FILE))[0].stacks !== undefined;
  } catch {
    return false; // readEnvironments reports an invalid file
  }
}

module.exports = { FILE, namesParts, readEnvironments };

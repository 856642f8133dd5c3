// Decides which variables hold secrets, as engine/secret/variable.go does. Both are tested against
// engine/secret/testdata/variables.json.

const SECRET_WORDS = [
  'password', 'passwd', 'pwd', 'passphrase', 'passcode', 'secret', 'secretstring', 'secretbinary', 'token', 'credential', 'credentials',
  'userdata', 'apikey', 'accesskey', 'secretkey', 'secretaccesskey', 'privatekey', 'signingkey', 'encryptionkeyvalue', 'sharedkey',
  'connectionstring', 'authstring', 'presharedkey', 'secretstringtemplate', 'keymaterial', 'dsn', 'authorization',
];

// These end in a secret word, but hold a reference or a setting.
const NOT_SECRET = [
  'generatesecretstring', 'masterusersecret', 'nexttoken', 'clientrequesttoken', 'clienttoken', 'managemasteruserpassword', 'usepasswordtoken',
  'accesscontrolallowcredentials',
];

function isSecretVariableName(name) {
  if (name === 'PWD' || name.startsWith('INPUT_')) return false;
  const words = name.split(/[^\p{L}\p{Nd}]+|(?<=\p{Ll})(?=\p{Lu})|(?=\p{Lu}\p{Ll})/u).filter(Boolean).map((word) => word.toLowerCase());
  if (words.includes('public') || words.includes('publishable')) return false;
  const endings = words.map((_, index) => words.slice(index).join(''));
  const endsIn = (list) => endings.some((ending) => list.includes(ending));
  return /_KEY$/i.test(name) || (endsIn(SECRET_WORDS) && !endsIn(NOT_SECRET));
}

const isReference = (value) => value.startsWith('{{resolve:') && value.indexOf('}}') === value.length - 2;

function isSecretVariable(name, value) {
  if (!isSecretVariableName(name) || value.startsWith('arn:') || isReference(value)) return false;
  const { length } = [...value];
  const isMixed = /\d/.test(value) && /\p{L}/u.test(value);
  return length >= 16 || (length >= 8 && isMixed);
}

module.exports = { isReference, isSecretVariable, isSecretVariableName };

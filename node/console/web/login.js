// The page for a visitor who has not logged in.
import { h } from './dom.js';
import { sentence } from './format.js';

function tlsAdvice(session) {
  const secure = `https://${location.host}${location.pathname}${location.hash}`;
  return [
    h('h1', {}, 'The login needs TLS'),
    h('p', {}, 'This console needs a login. A password is accepted only over TLS or from the node’s own machine, so this page shows no names.'),
    session.has_tls
      ? h('a.button.primary', { href: secure }, 'Continue with TLS')
      : [
        h('p', {}, 'Add this to the node’s settings, restart it, and open this address with ', h('code', {}, 'https://'), ':'),
        h('pre', {}, 'millrace.http.tls.enable=true\n# unless ssl.keystore.location is set:\nlistener.name.http.ssl.keystore.location=FILE'),
        h('p', {}, 'The file holds a certificate and its key, in PEM or PKCS12. An SSH tunnel to the node’s loopback address works too.'),
      ],
  ];
}

/**
 * @param {object} session
 * @param {?string} error of the last attempt
 */
export function loginPage(session, error) {
  if (!session.accepts_password) return h('section.card.login', {}, tlsAdvice(session));
  return h('form.card.login', { id: 'login' },
    h('h1', {}, 'Log in'),
    h('p', {}, 'Use the name and password of a SCRAM user of this cluster. ', h('code', {}, 'millrace user create'), ' makes one.'),
    h('label', {}, 'User', h('input', { name: 'user', autocomplete: 'username', autocapitalize: 'none', required: true, autofocus: true })),
    h('label', {}, 'Password', h('input', { name: 'password', type: 'password', autocomplete: 'current-password', required: true })),
    h('p.error', { role: 'alert' }, error && sentence(error)),
    h('button.button.primary', { type: 'submit' }, 'Log in'));
}

import { html } from 'lit';
import { root } from '../../lib/catalogue.js';
import { session } from '../../lib/session.js';
import { card, copyButton, empty } from '../../ui/parts.js';

const JAVA = `client.registry().register(
    ServiceInstance.builder("pay", "grpc://10.0.0.7:9000")
        .zone("eu-1")
        .build());`;

/** What the page shows while no service is registered. */
export function welcome() {
  const user = session.authEnabled ? ' --user NAME' : '';
  const shell = `mooring put --endpoints ${location.origin}${user} \\
  ${root()}/services/pay/10.0.0.7:9000 \\
  '{"name":"pay", "Addr":"10.0.0.7:9000",
    "endpoints":["grpc://10.0.0.7:9000"]}'`;
  return html`
    ${empty(
      'services',
      session.root ? 'No services yet' : 'No services visible to you',
      'Instances appear here when they register.',
    )}
    <div class="grid welcome">
      ${card(
        { title: 'Try it from a shell', hint: 'Without a lease, the instance stays until you delete it', actions: copyButton(shell, 'Copy command') },
        html`<pre class="code" tabindex="0">${shell}</pre>`,
      )}
      ${card(
        { title: 'From Java', hint: 'The client keeps its lease alive', actions: copyButton(JAVA, 'Copy code') },
        html`<pre class="code" tabindex="0">${JAVA}</pre>`,
      )}
      ${card(
        { title: 'From a framework', hint: 'No code changes required' },
        html`<p>
          Point its etcd registry at <span class="mono">${location.host}</span>. Kratos, go-micro,
          Kitex, Hertz, Dubbo and SkyDNS are detected at their default prefixes. For go-zero and etcd’s
          Go resolver, set the prefix on each member, for example <code>--catalogue-prefixes go-zero=user.rpc</code>.
        </p>`,
      )}
    </div>
  `;
}

/** `jackdaw login`: logs in at the profile's OpenID Connect provider, and saves the tokens for later commands. */
import { defineCommand } from '../command.ts';
import { CommandError, describeFailure, UsageError } from '../failure.ts';
import { flag, integer } from '../input/options.ts';
import { logInWithBrowser, openBrowser, redirectUriOf } from '../login/browser-login.ts';
import { printPrincipal } from '../login/print-principal.ts';
import { connectionSettings, expectLogin } from '../settings.ts';

export const command = defineCommand({
  build: (yargs) =>
    yargs.options({
      device: flag('Log in with a code in a browser on another machine'),
      port: integer('port', 'The port in the redirect URI; default that of jackdaw.oidc.redirect.uri, or a free one', {
        min: 1,
        max: 65_535,
      }),
    }),
  run: async (args, context) => {
    const { out, env } = context;
    if (args.device && args.port !== undefined) throw new UsageError('--device uses no redirect, so it takes no --port');
    const settings = connectionSettings(args, env);
    // The prompts are printed even with -q, because the user may be unable to log in without them.
    const { refreshToken } = await expectLogin(settings).logIn((client) =>
      args.device
        ? client.logInWithDevice((url, code) => out.errorLines([`Open this page, and confirm the code ${code}:`, url]))
        : logInWithBrowser(client, redirectUriOf(settings.properties, args.port), (url) => {
            out.errorLines(['Log in with your browser. If it does not open, go to:', url]);
            openBrowser(url, env['BROWSER']);
          }),
    );
    if (refreshToken === null) {
      const hasScope = settings.properties.get('sasl.oauthbearer.scope')?.includes('offline_access') === true;
      const remedy = hasScope
        ? 'allow refresh tokens for this client at the provider'
        : 'add offline_access to sasl.oauthbearer.scope';
      out.warn(`the provider issued no refresh token, so this login will be short; ${remedy}`);
    }
    try {
      await printPrincipal(context);
    } catch (error) {
      const { code } = describeFailure(error);
      // Apache Kafka accepts the token, but cannot describe its principal.
      if (code === 'UNSUPPORTED') return out.note('logged in');
      if (code !== 'SASL_AUTHENTICATION_FAILED') throw error;
      const hint = "the broker's log has the reason; usually the token lacks the expected audience or the required groups claim";
      throw new CommandError(code, "the broker rejected the identity provider's token", { hint, cause: error });
    }
  },
});

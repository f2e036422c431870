/** DescribePrincipal, which is Jackdaw-specific: the identity with which a broker authorizes the connection's requests. */
import { api } from '../api.ts';
import { array, int16, int32, message, nullable, string, tagged, withDefault } from '../schema.ts';

const key = 20_087;

export const describePrincipalRequest = message({ name: 'DescribePrincipalRequest', key, versions: [0, 0], flexibleFrom: 0 }, {});

export const describePrincipalResponse = message(
  { name: 'DescribePrincipalResponse', key, versions: [0, 0], flexibleFrom: 0 },
  {
    throttleTimeMs: int32,
    errorCode: int16,
    /** For example, `User:alice`. */
    principal: string,
    /** Without the `Group:` prefix. */
    groups: array(string),
    /** Why this broker gives no user any groups, as a sentence for people. Null if it takes them from tokens. */
    groupAclWarning: nullable(string),
    /** Why a member of a group could escape a DENY for it. Null if none could. */
    groupDenyWarning: tagged(0, withDefault(nullable(string), null)),
  },
);

export const describePrincipalApi = api({ name: 'DescribePrincipal', key }, [
  describePrincipalRequest,
  describePrincipalResponse,
]);

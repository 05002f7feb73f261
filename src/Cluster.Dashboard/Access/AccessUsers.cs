using System.Security.Claims;
using System.Security.Cryptography;
using System.Text;
using Cluster.Security;
using Microsoft.Extensions.Options;

namespace Cluster.Dashboard.Access;

/// <summary>Identifies users by token or sign-in cookie.</summary>
internal sealed class AccessUsers(IOptions<AccessOptions> options, ClusterSecret secret)
{
    /// <summary>The user name for the shared token.</summary>
    private const string SharedUser = "token";

    /// <summary>The user name for the owner of a local cluster, and for local access without a token.</summary>
    private const string Local = "local";

    /// <summary>Marks a configured user. Its value is a digest of the presented token.</summary>
    private const string TokenClaim = "cluster-token";

    /// <summary>Holds a digest of the shared token, so that changing the token invalidates the cookie.</summary>
    private const string SharedTokenClaim = "cluster-shared-token";

    /// <summary>Holds a digest of the cluster's secret, so that changing the secret invalidates the cookie.</summary>
    private const string SecretClaim = "cluster-secret";

    /// <summary>Marks a provider's user. Holds a digest of the role settings, so that changing them invalidates the cookie.</summary>
    private const string ProviderClaim = "cluster-provider";

    private const string NoRoleClaim = "cluster-no-role";

    /// <summary>Whether local requests need no token.</summary>
    public bool IsOpen => !HasTokens && options.Value.Oidc is null;

    public bool HasTokens => HasSecret || options.Value is not { Token: null, Users.Count: 0 };

    /// <summary>Whether the cluster has a secret. The dashboard must then not admit those whom the silos refuse.</summary>
    /// <remarks>The account's secret applies only if the dashboard has no access control of its own.</remarks>
    public bool HasSecret => secret.IsOfAccount ? options.Value is { Token: null, Users.Count: 0, Oidc: null } : secret.IsExpected;

    /// <summary>Says where the secret is, if the CLI cannot print it. Otherwise null.</summary>
    public string? SecretSource =>
        HasSecret && secret.IsOfAccount ? $"the secret in ~/{Path.GetFileName(ClusterSecret.AccountFile)}" : null;

    public bool HasProviderSignIn => options.Value.Oidc is { ClientId.Length: > 0 };

    public bool TakesProviderTokens => options.Value.Oidc is { Audience.Length: > 0 };

    public static bool IsOfProvider(ClaimsPrincipal user) => user.HasClaim(claim => claim.Type == ProviderClaim);

    /// <summary>The user of a token that the provider has signed. A user whose claims give no role is not even a viewer.</summary>
    public ClaimsPrincipal OfProvider(ClaimsPrincipal claims, string scheme)
    {
        var oidc = options.Value.Oidc!;
        var roles = AccessRoles.All.Where(role => oidc.ValuesFor(role).Any(value => claims.HasClaim(oidc.RoleClaim, value))).ToList();
        var name = claims.FindFirstValue(oidc.NameClaim) ?? claims.FindFirstValue("sub") ?? "unnamed";
        var user = Principal(name, roles.Count == 0 ? [] : [AccessRoles.Viewer, .. roles], new Claim(ProviderClaim, Digest(oidc)), scheme);
        if (roles.Count == 0)
            user.Identities.Single().AddClaim(new Claim(NoRoleClaim, Oidc.ExplainNoRole(claims, oidc.RoleClaim)));

        return user;
    }

    /// <summary>Reduces a user to a viewer, because the session may have been signed out at another dashboard.</summary>
    public static ClaimsPrincipal Unconfirmed(ClaimsPrincipal user) => new(new ClaimsIdentity(
        [
            .. user.Claims.Where(claim => claim.Type != ClaimTypes.Role || claim.Value == AccessRoles.Viewer),
            new Claim(NoRoleClaim, "A session is a viewer's while the cluster cannot confirm it. Try again, or send a bearer token."),
        ],
        user.Identity!.AuthenticationType));

    /// <summary>Why a user has lost roles or received none from the provider. Otherwise null.</summary>
    public static string? WhyNoRole(ClaimsPrincipal user) => user.FindFirstValue(NoRoleClaim);

    public static ClaimsPrincipal OfThisMachine(string scheme) => Principal(Local, AccessRoles.All, null, scheme);

    /// <summary>The cluster's owner, if the token is the cluster's secret. Otherwise null.</summary>
    public ClaimsPrincipal? FindOwner(string? token, string scheme) =>
        FindSecret() is { } known && AccessScheme.Matches(token, known) ? OfOwner(known, scheme) : null;

    /// <summary>The user with this token, or null.</summary>
    public ClaimsPrincipal? Find(string? token, string scheme)
    {
        // Compare all tokens, so that timing reveals nothing.
        var found = FindOwner(token, scheme);
        foreach (var (name, user) in options.Value.Users)
        {
            if (AccessScheme.Matches(token, user.Token!))
                found = Of(name, user, scheme);
        }

        return options.Value.Token is { } anybodys && AccessScheme.Matches(token, anybodys) ? OfSharedToken(anybodys, scheme) : found;
    }

    /// <summary>Returns a cookie's user with the current roles, or null if the user or the token no longer exists.</summary>
    public ClaimsPrincipal? Find(ClaimsPrincipal cookie, string scheme)
    {
        var settings = options.Value;
        if (IsOfProvider(cookie))
            return settings.Oidc is { } oidc && cookie.HasClaim(ProviderClaim, Digest(oidc)) ? cookie : null;
        if (cookie.FindFirstValue(SecretClaim) is { } ofSecret)
            return FindSecret() is { } known && Digest(known) == ofSecret ? OfOwner(known, scheme) : null;
        if (cookie.FindFirstValue(TokenClaim) is not { } digest)
            return settings.Token is { } shared && cookie.HasClaim(SharedTokenClaim, Digest(shared)) ? OfSharedToken(shared, scheme) : null;

        var name = cookie.Identity!.Name!;
        return settings.Users.TryGetValue(name, out var user) && Digest(user.Token!) == digest ? Of(name, user, scheme) : null;
    }

    /// <summary>Returns a user's display name.</summary>
    public static string TitleOf(ClaimsPrincipal user) =>
        IsNamed(user) ? user.Identity!.Name!
        : user.HasClaim(claim => claim.Type == SharedTokenClaim) ? "Shared token"
        : "This machine";

    /// <summary>Returns the name for an audit trail. A named user is always recorded, and cannot impersonate another.</summary>
    /// <param name="user">The authenticated user.</param>
    /// <param name="claimed">The name given in the request.</param>
    /// <param name="otherwise">The fallback if neither has a name.</param>
    public static string NameOf(ClaimsPrincipal user, string? claimed, string otherwise)
    {
        var name = IsNamed(user) ? user.Identity!.Name : null;
        return string.IsNullOrWhiteSpace(claimed) ? name ?? otherwise
            : name is null || name == claimed ? claimed
            : $"{name}, for {claimed}";
    }

    private string? FindSecret() => HasSecret ? secret.Find() : null;

    private static bool IsNamed(ClaimsPrincipal user) => user.HasClaim(claim => claim.Type is TokenClaim or ProviderClaim);

    private static ClaimsPrincipal Of(string name, AccessUser user, string scheme) =>
        Principal(name, [AccessRoles.Viewer, .. AccessRoles.Split(user.Roles)], new Claim(TokenClaim, Digest(user.Token!)), scheme);

    private static ClaimsPrincipal OfOwner(string secret, string scheme) =>
        Principal(Local, AccessRoles.All, new Claim(SecretClaim, Digest(secret)), scheme);

    private static ClaimsPrincipal OfSharedToken(string token, string scheme) =>
        Principal(SharedUser, AccessRoles.All, new Claim(SharedTokenClaim, Digest(token)), scheme);

    private static ClaimsPrincipal Principal(string name, IEnumerable<string> roles, Claim? token, string scheme) => new(new ClaimsIdentity(
        [
            new Claim(ClaimTypes.Name, name),
            .. roles.Distinct(StringComparer.Ordinal).Select(role => new Claim(ClaimTypes.Role, role)),
            .. token is null ? Array.Empty<Claim>() : [token],
        ],
        scheme));

    private static string Digest(OidcOptions oidc) => Digest(string.Join(
        '\n', [oidc.Authority, oidc.ClientId, oidc.RoleClaim, .. AccessRoles.All.Select(role => string.Join(',', oidc.ValuesFor(role)))]));

    public static string Digest(string token) => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(token)))[..16];
}

using System.Security.Claims;
using System.Security.Cryptography;
using System.Text;
using Microsoft.Extensions.Options;

namespace Cluster.Dashboard.Access;

/// <summary>Knows the users by their tokens and by the cookies of their sign-ins.</summary>
internal sealed class AccessUsers(IOptions<AccessOptions> options)
{
    /// <summary>The name of whoever shows the token that belongs to nobody in particular.</summary>
    private const string Anybody = "token";

    /// <summary>The name of whoever needs no token, on the dashboard's own machine.</summary>
    private const string Local = "local";

    /// <summary>Marks a user whose name the configuration knows, and has a digest of the token that was shown.</summary>
    private const string TokenClaim = "cluster-token";

    /// <summary>Has a digest of the shared token that was shown, so that a cookie ends with that token.</summary>
    private const string SharedTokenClaim = "cluster-shared-token";

    /// <summary>
    /// Marks a user of the provider, and has a digest of the settings that gave the roles, so that a cookie ends with them.
    /// </summary>
    private const string ProviderClaim = "cluster-provider";

    private const string NoRoleClaim = "cluster-no-role";

    /// <summary>Whether requests of this machine need no token.</summary>
    public bool IsOpen => options.Value is { Token: null, Users.Count: 0, Oidc: null };

    public bool HasTokens => options.Value is not { Token: null, Users.Count: 0 };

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
        {
            user.Identities.Single().AddClaim(new Claim(NoRoleClaim, Oidc.ExplainNoRole(claims, oidc.RoleClaim)));
        }

        return user;
    }

    /// <summary>Why the provider's claims gave a user no role, or null if they gave one.</summary>
    public static string? WhyNoRole(ClaimsPrincipal user) => user.FindFirstValue(NoRoleClaim);

    public static ClaimsPrincipal OfThisMachine(string scheme) => Principal(Local, AccessRoles.All, null, scheme);

    /// <summary>The user with this token, or null.</summary>
    public ClaimsPrincipal? Find(string? token, string scheme)
    {
        // All are compared, so that the duration does not tell which was nearly right.
        ClaimsPrincipal? found = null;
        foreach (var (name, user) in options.Value.Users)
        {
            if (AccessScheme.Matches(token, user.Token!))
            {
                found = Of(name, user, scheme);
            }
        }

        return options.Value.Token is { } anybodys && AccessScheme.Matches(token, anybodys) ? OfSharedToken(anybodys, scheme) : found;
    }

    /// <summary>The user whom a cookie names, with the roles of now; null when the user or the token is gone.</summary>
    public ClaimsPrincipal? Find(ClaimsPrincipal cookie, string scheme) =>
        IsOfProvider(cookie) ? options.Value.Oidc is { } oidc && cookie.HasClaim(ProviderClaim, Digest(oidc)) ? cookie : null
        : cookie.FindFirstValue(TokenClaim) is not { } digest
            ? options.Value.Token is { } shared && cookie.HasClaim(SharedTokenClaim, Digest(shared)) ? OfSharedToken(shared, scheme) : null
            : options.Value.Users.TryGetValue(cookie.Identity!.Name!, out var user)
                && Digest(user.Token!) == digest ? Of(cookie.Identity.Name!, user, scheme)
            : null;

    /// <summary>What pages call a user.</summary>
    public static string TitleOf(ClaimsPrincipal user) =>
        IsNamed(user) ? user.Identity!.Name!
        : user.HasClaim(claim => claim.Type == SharedTokenClaim) ? "Shared token"
        : "This machine";

    /// <summary>Who did something, for an audit trail: a user with a token of its own cannot be anybody else.</summary>
    /// <param name="user">Who signed in.</param>
    /// <param name="claimed">Whom the request names.</param>
    /// <param name="otherwise">Who it was when neither is known.</param>
    public static string NameOf(ClaimsPrincipal user, string? claimed, string otherwise)
    {
        var name = IsNamed(user) ? user.Identity!.Name : null;
        return string.IsNullOrWhiteSpace(claimed) ? name ?? otherwise
            : name is null || name == claimed ? claimed
            : $"{name}, for {claimed}";
    }

    private static bool IsNamed(ClaimsPrincipal user) => user.HasClaim(claim => claim.Type is TokenClaim or ProviderClaim);

    private static ClaimsPrincipal Of(string name, AccessUser user, string scheme) =>
        Principal(name, [AccessRoles.Viewer, .. AccessRoles.Split(user.Roles)], new Claim(TokenClaim, Digest(user.Token!)), scheme);

    private static ClaimsPrincipal OfSharedToken(string token, string scheme) =>
        Principal(Anybody, AccessRoles.All, new Claim(SharedTokenClaim, Digest(token)), scheme);

    private static ClaimsPrincipal Principal(string name, IEnumerable<string> roles, Claim? token, string scheme) => new(new ClaimsIdentity(
        [
            new Claim(ClaimTypes.Name, name),
            .. roles.Distinct(StringComparer.Ordinal).Select(role => new Claim(ClaimTypes.Role, role)),
            .. token is null ? Array.Empty<Claim>() : [token],
        ],
        scheme));

    private static string Digest(OidcOptions oidc) => Digest(string.Join(
        '\n', [oidc.Authority, oidc.ClientId, oidc.RoleClaim, .. AccessRoles.All.Select(role => string.Join(',', oidc.ValuesFor(role)))]));

    private static string Digest(string token) => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(token)))[..16];
}

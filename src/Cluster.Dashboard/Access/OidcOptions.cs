namespace Cluster.Dashboard.Access;

/// <summary>A provider of OpenID Connect whose users may use the dashboard. Bound from the section <c>Cluster:Dashboard:Oidc</c>.</summary>
internal sealed class OidcOptions
{
    public const string Section = AccessOptions.Section + ":Oidc";

    /// <summary>The provider's address, below which <c>.well-known/openid-configuration</c> lies.</summary>
    public string? Authority { get; set; }

    /// <summary>The dashboard's name at the provider. Turns on the sign-in for browsers.</summary>
    public string? ClientId { get; set; }

    /// <summary>Left out for a public client.</summary>
    public string? ClientSecret { get; set; }

    /// <summary>The scopes to ask for besides <c>openid</c>, separated by spaces.</summary>
    public string Scopes { get; set; } = "profile";

    /// <summary>The audience that access tokens must have. Turns on the provider's bearer tokens for the API.</summary>
    public string? Audience { get; set; }

    /// <summary>The claim with the user's name; <c>sub</c> stands in where it is missing.</summary>
    public string NameClaim { get; set; } = "preferred_username";

    /// <summary>The claim with the user's roles or groups.</summary>
    public string RoleClaim { get; set; } = "roles";

    /// <summary>By role, the values of <see cref="RoleClaim"/> that give it, separated by commas. By default, its own name.</summary>
    public Dictionary<string, string> Roles { get; } = new(StringComparer.OrdinalIgnoreCase);

    /// <summary>What is wrong with these settings.</summary>
    public IEnumerable<string> Problems()
    {
        // Whoever can change the provider's keys on their way can sign in as anybody.
        if (!Uri.TryCreate(Authority, UriKind.Absolute, out var url)
            || url is not ({ Scheme: "https" } or { Scheme: "http", IsLoopback: true }))
        {
            yield return $"{Section}:Authority is '{Authority}'. It must be the provider's https address; http is for this machine only.";
        }

        if (string.IsNullOrEmpty(ClientId) && string.IsNullOrEmpty(Audience))
        {
            yield return $"{Section} needs ClientId for the sign-in, Audience for bearer tokens, or both.";
        }

        foreach (var unknown in Roles.Keys.Except(AccessRoles.All, StringComparer.OrdinalIgnoreCase))
        {
            yield return $"{Section}:Roles has '{unknown}'. The roles are {string.Join(", ", AccessRoles.All)}.";
        }
    }

    /// <summary>The values of <see cref="RoleClaim"/> that give a role.</summary>
    public string[] ValuesFor(string role) => Roles.Count == 0 ? [role] : AccessRoles.Split(Roles.GetValueOrDefault(role, ""));
}

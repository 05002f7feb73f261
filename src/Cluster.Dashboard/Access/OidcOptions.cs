namespace Cluster.Dashboard.Access;

/// <summary>
/// Options for the OpenID Connect provider whose users may use the dashboard. Bound from the <c>Cluster:Dashboard:Oidc</c> section.
/// </summary>
internal sealed class OidcOptions
{
    public const string Section = AccessOptions.Section + ":Oidc";

    /// <summary>The provider's base URL, under which it serves <c>.well-known/openid-configuration</c>.</summary>
    public string? Authority { get; set; }

    /// <summary>The dashboard's client ID at the provider. Setting it enables browser sign-in.</summary>
    public string? ClientId { get; set; }

    /// <summary>The client secret. Omit it for a public client.</summary>
    public string? ClientSecret { get; set; }

    /// <summary>The scopes to request in addition to <c>openid</c>, separated by spaces.</summary>
    public string Scopes { get; set; } = "profile";

    /// <summary>The audience that access tokens must have. Setting it enables the provider's bearer tokens for the API.</summary>
    public string? Audience { get; set; }

    /// <summary>The claim that contains the user's name. If it is missing, <c>sub</c> is used.</summary>
    public string NameClaim { get; set; } = "preferred_username";

    /// <summary>The claim that contains the user's roles or groups.</summary>
    public string RoleClaim { get; set; } = "roles";

    /// <summary>
    /// Maps each role to the comma-separated values of <see cref="RoleClaim"/> that grant it. If the map is empty, each role is granted by
    /// its own name.
    /// </summary>
    public Dictionary<string, string> Roles { get; } = new(StringComparer.OrdinalIgnoreCase);

    /// <summary>Returns the problems with these settings.</summary>
    public IEnumerable<string> Problems()
    {
        // An attacker who can replace the provider's keys in transit can sign in as any user.
        if (!Uri.TryCreate(Authority, UriKind.Absolute, out var url)
            || url is not ({ Scheme: "https" } or { Scheme: "http", IsLoopback: true }))
        {
            yield return $"{Section}:Authority is '{Authority}'. It must be the provider's https address; http is for this machine only.";
        }

        if (string.IsNullOrEmpty(ClientId) && string.IsNullOrEmpty(Audience))
            yield return $"{Section} needs ClientId for the sign-in, Audience for bearer tokens, or both.";

        foreach (var unknown in Roles.Keys.Except(AccessRoles.All, StringComparer.OrdinalIgnoreCase))
            yield return $"{Section}:Roles has '{unknown}'. The roles are {string.Join(", ", AccessRoles.All)}.";
    }

    /// <summary>Returns the values of <see cref="RoleClaim"/> that grant a role.</summary>
    public string[] ValuesFor(string role) => Roles.Count == 0 ? [role] : AccessRoles.Split(Roles.GetValueOrDefault(role, ""));
}

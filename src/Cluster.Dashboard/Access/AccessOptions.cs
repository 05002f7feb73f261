using Microsoft.Extensions.Options;

namespace Cluster.Dashboard.Access;

/// <summary>Who may use the dashboard and its API. Bound from the section <c>Cluster:Dashboard</c>.</summary>
internal sealed class AccessOptions
{
    public const string Section = "Cluster:Dashboard";

    /// <summary>
    /// A secret whose owners have every role, without a name of their own. It is shown in a browser once at the sign-in page, and by a program as a bearer token.
    /// At least 16 characters. Without this, <see cref="Users"/> and <see cref="Oidc"/>,
    /// only requests that come from this machine and are addressed to it are answered.
    /// </summary>
    public string? Token { get; set; }

    /// <summary>People and programs with tokens of their own, by name.</summary>
    public Dictionary<string, AccessUser> Users { get; } = new(StringComparer.Ordinal);

    /// <summary>A provider of OpenID Connect, besides the tokens or in their place.</summary>
    public OidcOptions? Oidc { get; set; }

    /// <summary>The largest file that is taken, in bytes. The dashboard holds it in memory: a quarter of what it may use, and at most 1 GiB, unless set.</summary>
    public long MaxUploadBytes { get; set; } = Math.Min(GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / 4, 1 << 30);
}

/// <summary>A user of the dashboard.</summary>
internal sealed class AccessUser
{
    /// <summary>The user's secret, at least 16 characters, and nobody else's.</summary>
    public string? Token { get; set; }

    /// <summary>One or more of <see cref="AccessRoles"/>, separated by commas. Everybody with a token may look at everything, as a viewer.</summary>
    public string Roles { get; set; } = AccessRoles.Viewer;
}

/// <summary>What a user may do.</summary>
internal static class AccessRoles
{
    /// <summary>Looks at everything, and changes nothing.</summary>
    public const string Viewer = "viewer";

    /// <summary>Keeps the cluster running: breaks locks, resolves transactions, mends sagas, cancels jobs, starts, stops and scales resources.</summary>
    public const string Operator = "operator";

    /// <summary>Uses the cluster: runs jobs, queries and sagas, writes registers. Jobs and queries read the files that silos can read, and may load code.</summary>
    public const string Developer = "developer";

    public static readonly string[] All = [Viewer, Operator, Developer];

    /// <summary>The roles in a setting, which may be wrong.</summary>
    public static string[] Split(string roles) => roles.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
}

/// <summary>Finds what is wrong before the dashboard starts.</summary>
internal sealed class AccessOptionsValidator : IValidateOptions<AccessOptions>
{
    private const int FewestCharacters = 16;

    public ValidateOptionsResult Validate(string? name, AccessOptions options)
    {
        var problems = new List<string>(options.Oidc?.Problems() ?? []);
        if (options.Token is { Length: < FewestCharacters })
        {
            problems.Add($"{AccessOptions.Section}:Token must have at least {FewestCharacters} characters; leave it out to answer this machine only.");
        }

        if (options.MaxUploadBytes is < 1 or > int.MaxValue)
        {
            problems.Add($"{AccessOptions.Section}:MaxUploadBytes is {options.MaxUploadBytes}. It must be between 1 and {int.MaxValue}.");
        }

        foreach (var (user, settings) in options.Users)
        {
            var key = $"{AccessOptions.Section}:Users:{user}";
            if (settings.Token is not { Length: >= FewestCharacters })
            {
                problems.Add($"{key}:Token must have at least {FewestCharacters} characters.");
            }
            else if (settings.Token == options.Token || options.Users.Any(other => other.Key != user && other.Value.Token == settings.Token))
            {
                problems.Add($"{key}:Token is another user's, too. Give each user a token of its own.");
            }

            if (AccessRoles.Split(settings.Roles).Except(AccessRoles.All, StringComparer.Ordinal).FirstOrDefault() is { } unknown)
            {
                problems.Add($"{key}:Roles has '{unknown}'. The roles are {string.Join(", ", AccessRoles.All)}.");
            }
        }

        return problems.Count == 0 ? ValidateOptionsResult.Success : ValidateOptionsResult.Fail(problems);
    }
}

using Microsoft.Extensions.Options;

namespace Cluster.Dashboard.Access;

/// <summary>Options that control access to the dashboard and its API. Bound from the <c>Cluster:Dashboard</c> section.</summary>
internal sealed class AccessOptions
{
    public const string Section = "Cluster:Dashboard";

    /// <summary>
    /// A shared secret of at least 16 characters that grants every role and has no user name. Browser users enter it once on the sign-in
    /// page, and programs send it as a bearer token. If this, <see cref="Users"/> and <see cref="Oidc"/> are all unset and the cluster
    /// has no secret, the dashboard serves only requests that come from this machine and are addressed to it.
    /// </summary>
    public string? Token { get; set; }

    /// <summary>The people and programs that have their own tokens, by name.</summary>
    public Dictionary<string, AccessUser> Users { get; } = new(StringComparer.Ordinal);

    /// <summary>An OpenID Connect provider, used in addition to the tokens or instead of them.</summary>
    public OidcOptions? Oidc { get; set; }

    /// <summary>
    /// A random secret of at least 32 characters that protects cookies. Dashboards with the same key accept each other's sign-ins. If it is
    /// unset, the dashboard generates keys and stores them in its data folder.
    /// </summary>
    public string? SessionKey { get; set; }

    /// <summary>
    /// The maximum size of an uploaded file, in bytes. The dashboard holds the file in memory. The default is a quarter of the available
    /// memory, and at most 1 GiB.
    /// </summary>
    public long MaxUploadBytes { get; set; } = Math.Min(GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / 4, 1 << 30);

    /// <summary>The path under which a reverse proxy forwards requests, such as <c>/cluster</c>.</summary>
    public string? PathBase { get; set; }
}

/// <summary>A user of the dashboard.</summary>
internal sealed class AccessUser
{
    /// <summary>The user's secret. It must be unique and at least 16 characters long.</summary>
    public string? Token { get; set; }

    /// <summary>One or more <see cref="AccessRoles"/>, separated by commas. Every user with a token is a viewer.</summary>
    public string Roles { get; set; } = AccessRoles.Viewer;
}

/// <summary>The roles that a user can have.</summary>
internal static class AccessRoles
{
    /// <summary>Can view everything but the contents of files and tables, and cannot change anything.</summary>
    public const string Viewer = "viewer";

    /// <summary>
    /// Operates the cluster: breaks locks, resolves transactions, repairs sagas, cancels jobs, and starts, stops and scales resources.
    /// </summary>
    public const string Operator = "operator";

    /// <summary>
    /// Uses the cluster: runs jobs, queries and sagas, and writes registers. Jobs and queries can read the files that the silos can read,
    /// and may load code.
    /// </summary>
    public const string Developer = "developer";

    /// <summary>Either role, in the form that an authorization check takes.</summary>
    public const string OperatorOrDeveloper = $"{Operator},{Developer}";

    public static readonly string[] All = [Viewer, Operator, Developer];

    /// <summary>Splits a setting into role names, without validating them.</summary>
    public static string[] Split(string roles) => roles.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
}

/// <summary>Validates the options before the dashboard starts.</summary>
internal sealed class AccessOptionsValidator : IValidateOptions<AccessOptions>
{
    private const int MinTokenLength = 16;
    private const int MinSessionKeyLength = 32;

    public ValidateOptionsResult Validate(string? name, AccessOptions options)
    {
        var problems = new List<string>(options.Oidc?.Problems() ?? []);
        if (options.Token is { Length: < MinTokenLength })
        {
            problems.Add(
                $"{AccessOptions.Section}:Token must have at least {MinTokenLength} characters; "
                + $"omit it to accept local requests only.");
        }

        bool IsToken(string secret) => secret == options.Token || options.Users.Values.Any(user => user.Token == secret);
        if (options.SessionKey is { } sessionKey && (sessionKey.Length < MinSessionKeyLength || IsToken(sessionKey)))
        {
            problems.Add(
                $"{AccessOptions.Section}:SessionKey must have at least {MinSessionKeyLength} characters and differ from every token. "
                + "Generate one with: openssl rand -hex 32");
        }

        if (options.MaxUploadBytes is < 1 or > int.MaxValue)
            problems.Add($"{AccessOptions.Section}:MaxUploadBytes is {options.MaxUploadBytes}. It must be between 1 and {int.MaxValue}.");

        if (options.PathBase is [not '/', ..] or [_, '/', ..])
            problems.Add($"{AccessOptions.Section}:PathBase is '{options.PathBase}'. It must begin with one slash, as /cluster does.");

        foreach (var (user, settings) in options.Users)
        {
            var key = $"{AccessOptions.Section}:Users:{user}";
            if (settings.Token is not { Length: >= MinTokenLength })
            {
                problems.Add($"{key}:Token must have at least {MinTokenLength} characters.");
            }
            else if (settings.Token == options.Token
                || options.Users.Any(other => other.Key != user && other.Value.Token == settings.Token))
            {
                problems.Add($"{key}:Token is also another user's token. Give each user a different token.");
            }

            if (AccessRoles.Split(settings.Roles).Except(AccessRoles.All, StringComparer.Ordinal).FirstOrDefault() is { } unknown)
                problems.Add($"{key}:Roles has '{unknown}'. The roles are {string.Join(", ", AccessRoles.All)}.");
        }

        return problems.Count == 0 ? ValidateOptionsResult.Success : ValidateOptionsResult.Fail(problems);
    }
}

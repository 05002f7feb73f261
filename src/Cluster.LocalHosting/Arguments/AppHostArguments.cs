using System.Globalization;
using Cluster.Shared;
using Microsoft.Extensions.Configuration;

namespace Cluster.LocalHosting.Arguments;

/// <summary>Thrown when the command line is invalid. The message names the problem and the remedy.</summary>
internal sealed class AppHostArgumentException(string message) : Exception(message);

/// <summary>The options for the AppHost itself. The rest of the command line is configuration.</summary>
internal sealed record AppHostOptions
{
    /// <summary>Whether to use SQLite, even if servers are installed.</summary>
    public bool Embedded { get; init; }

    /// <summary>Whether to use the locally installed Redis and PostgreSQL.</summary>
    public bool Servers { get; init; }

    /// <summary>Whether to run Redis and PostgreSQL in containers.</summary>
    public bool Containers { get; init; }

    public bool Garnet { get; init; }

    /// <summary>The data folder, as an absolute path.</summary>
    public string DataFolder { get; init; } = Path.GetFullPath(DefaultFolder.Name);

    /// <summary>The resource or group whose log goes to the console, <c>all</c>, or null.</summary>
    public string? Logs { get; init; }

    public bool Plain { get; init; }
}

/// <summary>The AppHost's command line, parsed.</summary>
/// <param name="Options">The options for the AppHost itself.</param>
/// <param name="Configuration">All options, and keys given as <c>--Section:Key VALUE</c>.</param>
/// <param name="IsHelp">Whether help was requested.</param>
internal sealed record AppHostArguments(AppHostOptions Options, IReadOnlyDictionary<string, string?> Configuration, bool IsHelp)
{
    private const string Silos = "silos";

    /// <summary>The configuration key of the autoscaling range. It is unset when the number of silos is fixed.</summary>
    private const string Scaling = "scaling";

    /// <summary>Parses <paramref name="args"/>. A switch may be given a value too (<c>--no-tour=true</c>).</summary>
    /// <exception cref="AppHostArgumentException">An option is unknown, lacks its value or has a wrong one.</exception>
    public static AppHostArguments Parse(IReadOnlyList<string> args)
    {
        var values = new Dictionary<string, string?>(StringComparer.OrdinalIgnoreCase);
        for (var i = 0; i < args.Count; i++)
        {
            var argument = args[i] is "-h" or "-?" or "/?" ? "--help" : args[i];
            if (!argument.StartsWith("--", StringComparison.Ordinal) || argument.Length == 2)
                throw new AppHostArgumentException($"'{argument}' is not an option. Options start with two hyphens; --help lists them.");

            var (name, value) = argument[2..].Split('=', 2) is [var before, var after] ? (before, after) : (argument[2..], null);
            var option = AppHostOption.All.FirstOrDefault(o => o.Name.Equals(name, StringComparison.OrdinalIgnoreCase));
            if (option is null && !name.Contains(':', StringComparison.Ordinal))
            {
                var known = string.Join(", ", AppHostOption.All.Select(o => "--" + o.Name));
                throw new AppHostArgumentException(
                    $"--{name} is unknown. Use {known}, or a configuration key such as --ConnectionStrings:redis.");
            }

            var next = i + 1 < args.Count ? args[i + 1] : "--";
            var isSwitch = option is { Value: null };
            if (value is null && (isSwitch ? bool.TryParse(next, out _) : !next.StartsWith("--", StringComparison.Ordinal)))
            {
                value = next;
                i++;
            }

            if (option?.Name == Silos)
                (value, values[Scaling]) = Range(option, value);

            value ??= isSwitch ? "true" : "";
            values[option?.Name ?? name] = Checked(option, name, value);
        }

        return new AppHostArguments(ToOptions(values), values, IsOn(values, "help"));
    }

    /// <summary>Sets the keys that silos and the dashboard read as variables of this process, so that its programs inherit them.</summary>
    public void ExportToPrograms()
    {
        // Assemblies are passed separately, with absolute paths.
        foreach (var (key, value) in Configuration.Where(given =>
            given.Key.ToLowerInvariant().Split(':') is ["cluster" or "orleans" or "logging", ..] and not [_, "sagas", "assemblies", ..]))
        {
            Environment.SetEnvironmentVariable(key.Replace(":", "__", StringComparison.Ordinal), value);
        }
    }

    /// <summary>Layers the command line's settings over the environment's.</summary>
    public IConfiguration Over(IConfiguration environment) => new ConfigurationBuilder()
        .AddConfiguration(environment)
        .AddInMemoryCollection(OfAnotherCluster(environment))
        .AddInMemoryCollection(Configuration)
        .Build();

    /// <summary>
    /// Returns overrides that blank the connection strings and the secret in a shell with the variables of <c>cluster env</c>. They belong
    /// to that cluster, whose servers are gone or will be restarted.
    /// </summary>
    public static IEnumerable<KeyValuePair<string, string?>> OfAnotherCluster(IConfiguration environment) =>
        string.IsNullOrEmpty(environment["CLUSTER_DATA"])
            ? []
            : environment.GetSection("ConnectionStrings").GetChildren().Select(given => given.Path).Append(SecretFile.Key)
                .ToDictionary(key => key, string? (_) => "");

    /// <summary>Returns the initial number of silos, and the range if the value is one.</summary>
    private static (string? First, string? Range) Range(AppHostOption option, string? value) =>
        value?.Split("..") is not [var min, var max] ? (value, null)
        : int.Parse(Checked(option, option.Name, min), CultureInfo.InvariantCulture) <= int.Parse(
            Checked(option, option.Name, max), CultureInfo.InvariantCulture) ? (min, value)
        : throw new AppHostArgumentException($"--{option.Name} {value} has the smaller number last. Use --{option.Name} {max}..{min}.");

    private static string Checked(AppHostOption? option, string name, string value)
    {
        if (string.IsNullOrWhiteSpace(value))
            throw new AppHostArgumentException($"--{name} needs a value: --{name} {option?.Value ?? "VALUE"}.");
        if (option is { Value: null } && !bool.TryParse(value, out _))
            throw new AppHostArgumentException($"--{name} is a switch; it takes true, false or no value. Got '{value}'.");
        if (option is not { Greatest: { } greatest })
            return value;

        var isInRange = int.TryParse(value, out var number) && number >= 1 && number <= greatest;
        return isInRange ? value : throw new AppHostArgumentException($"--{name} must be a number from 1 to {greatest}. Got '{value}'.");
    }

    private static AppHostOptions ToOptions(Dictionary<string, string?> values)
    {
        var storage = values.GetValueOrDefault("storage")?.ToLowerInvariant();
        if (storage is not (null or "sqlite" or "servers" or "containers"))
            throw new AppHostArgumentException($"--storage must be sqlite, servers or containers. Got '{storage}'.");

        ThrowIfBoth("--embedded", IsOn(values, "embedded"), "--garnet", IsOn(values, "garnet"));
        ThrowIfBoth("--embedded", IsOn(values, "embedded"), $"--storage {storage}", storage is "servers" or "containers");
        ThrowIfBoth($"--storage {storage}", storage is "sqlite" or "containers", "--garnet", IsOn(values, "garnet"));
        return new AppHostOptions
        {
            Embedded = IsOn(values, "embedded") || storage == "sqlite",
            Servers = storage == "servers",
            Containers = storage == "containers",
            Garnet = IsOn(values, "garnet"),
            DataFolder = Path.GetFullPath(values.GetValueOrDefault("data") ?? DefaultFolder.Name),
            Logs = values.GetValueOrDefault("logs"),
            Plain = IsOn(values, "plain"),
        };
    }

    private static void ThrowIfBoth(string one, bool isOne, string other, bool isOther)
    {
        if (isOne && isOther)
            throw new AppHostArgumentException($"{one} and {other} are mutually exclusive. Use only one of them.");
    }

    private static bool IsOn(Dictionary<string, string?> values, string name) =>
        values.GetValueOrDefault(name) is { } value && bool.Parse(value);
}

using System.Text;
using Cluster.LocalHosting.Terminal;

namespace Cluster.LocalHosting.Arguments;

/// <summary>One option of the AppHost's command line.</summary>
/// <param name="Name">Without the hyphens.</param>
/// <param name="Value">The value's placeholder in the help, or null for a switch.</param>
/// <param name="Greatest">The maximum of a numeric value. The minimum is 1.</param>
/// <param name="Help">The description, in lines that fit a terminal.</param>
internal sealed record AppHostOption(string Name, string? Value, int? Greatest, params string[] Help)
{
    public static IReadOnlyList<AppHostOption> All { get; } =
    [
        new("silos", "N", 32, "How many silos to start (default 3). Change it while they run: cluster scale silo 5",
            "A range such as 3..6 scales with the load."),
        new("port", "PORT", 65_535, "The dashboard's port (default: a free one)."),
        new("sql-port", "PORT", 65_535, "The port for PostgreSQL clients such as psql (default: off)."),
        new("no-tour", null, null, "Do not start the tour."),
        new("drills", null, null, "Let the dashboard simulate a temporary network partition between silos."),
        new("storage", "KIND", null, "sqlite: one file (default); servers: the installed Redis and PostgreSQL;",
            "containers: both in containers."),
        new("embedded", null, null, "The same as --storage sqlite."),
        new("garnet", null, null, "Use Garnet instead of Redis. Needs this .NET tool (a 116 MB download):",
            "dotnet tool install --global garnet-server"),
        new("data", "DIR", null, "The folder for data, logs and control files (default: .cluster in the working directory)."),
        new("logs", "NAME", null,
            "Print the log of a resource (redis, silo, silo-2, dashboard ...) to the console; 'all' prints every log."),
        new("plain", null, null, "Print lines instead of the live table, as when the output is not a terminal."),
        new("help", null, null, "Show this help."),
    ];
}

internal static class HelpText
{
    public static string Create()
    {
        var start = Environment.GetEnvironmentVariable(CommandText.Variable) is { Length: > 0 } command
            ? $"{command} up"
            : "dotnet run --project AppHost --";
        var options = new StringBuilder();
        foreach (var option in AppHostOption.All)
            options.AppendLine($"  {$"--{option.Name} {option.Value}",-16}{string.Join($"{Environment.NewLine}{"",18}", option.Help)}");

        return $"""
            Starts the whole cluster on this machine: its storage, silos, dashboard and tour. Ctrl+C stops all of it.

            Usage:
              {start} [options]

            Options:
            {options}  --KEY:KEY VALUE Set a configuration key, such as a connection string.

            A connection string selects your own server. With --storage servers, the AppHost starts private servers on loopback,
            using the installed redis-server or valkey-server, and PostgreSQL's initdb and postgres.
            A data folder keeps the storage it was created with, whatever you install later. To start over, use --data DIR.
            In a shell with the variables of 'cluster env', connection strings are taken from options only.

            Examples:
              {start} --silos 5 --port 8080 --no-tour
              {start} --storage servers --data /tmp/try --logs silo
              {start} --ConnectionStrings:redis 10.0.0.5:6379,password=secret
              ConnectionStrings__grains='Host=db;Username=me;Password=secret;Database=grains' {start}

            Exit codes: 0 stopped on request, 1 could not start, 2 usage error.

            """;
    }
}

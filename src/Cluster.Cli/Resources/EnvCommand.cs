using Cluster.Cli.Json;
using Cluster.Shared;
using Microsoft.Extensions.Configuration;

namespace Cluster.Cli.Resources;

/// <summary><c>cluster env</c>: the configuration that makes any program a client or a silo of this cluster.</summary>
internal sealed class EnvCommand : CliCommand
{
    private static readonly string[] Sections = ["Orleans:", "ConnectionStrings:", "Cluster:", "CLUSTER_DATA"];

    private readonly ChoiceOption _shell = new("--shell", ["posix", "fish", "powershell"], "The shell syntax to use.")
    {
        DefaultValueFactory = _ => OperatingSystem.IsWindows() ? "powershell" : "posix",
    };

    public EnvCommand() : base("env", "Prints the configuration of a client or a silo as shell exports.")
    {
        Add(_shell);
    }

    public override IReadOnlyList<string> Examples =>
        ["eval \"$(cluster env)\" && dotnet run", "cluster env --shell powershell | Invoke-Expression", "cluster env --json"];

    public override Task<int> RunAsync(CommandContext context, CancellationToken cancellationToken)
    {
        var variables = Variables(context);
        if (context.Json)
        {
            context.WriteDocument(variables, CliJson.Documents.SortedDictionaryStringString);
            return Task.FromResult(ExitCode.Ok);
        }

        foreach (var (name, value) in variables)
            context.WriteLine(Export(context.Arguments.GetRequiredValue(_shell)!, name, value));

        return Task.FromResult(ExitCode.Ok);
    }

    /// <summary>One assignment, quoted so that the shell takes the value as it is.</summary>
    internal static string Export(string shell, string name, string value) => shell switch
    {
        "powershell" => $"$env:{name} = '{string.Concat(value.Select(InPowerShell))}'",
        "fish" => $"set -gx {name} '{value.Replace(@"\", @"\\").Replace("'", @"\'")}'",
        _ => $"export {name}='{value.Replace("'", @"'\''")}'",
    };

    /// <summary>PowerShell decodes a program's output by a code page, and takes typographic quotes as quotes. ASCII avoids both.</summary>
    private static string InPowerShell(char letter) => letter switch
    {
        '\'' => "''",
        < ' ' or > '~' => $"' + [char]0x{(int)letter:X4} + '",
        _ => $"{letter}",
    };

    private static SortedDictionary<string, string> Variables(CommandContext context)
    {
        var wanted = context.Location.SiloConfiguration().AsEnumerable()
            .Where(pair =>
                pair.Value is not null && Array.Exists(Sections, section => pair.Key.StartsWith(section, StringComparison.Ordinal)));
        var variables = new SortedDictionary<string, string>(
            wanted.ToDictionary(pair => pair.Key.Replace(":", "__"), pair => pair.Value!), StringComparer.Ordinal);

        // The bearer token for curl, and the password for psql. Setting PGPASSWORD would send it to the user's other servers too.
        if (variables.TryGetValue("Cluster__Secret", out var secret) && !SecretFile.IsOff(secret))
            variables["CLUSTER_TOKEN"] = secret;

        return variables;
    }
}

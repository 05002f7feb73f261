using System.CommandLine;

namespace Cluster.Cli;

/// <summary>The options that every command takes. Each command line has its own: an option keeps its commands alive.</summary>
internal static class GlobalOptions
{
    public const string JsonName = "--json";
    public const string VerboseName = "--verbose";
    public const string DataName = "--data";

    public static Option<bool> Json() => new(JsonName)
    {
        Description = "Write one JSON document to stdout (JSON lines when following) and errors as JSON to stderr.",
        Recursive = true,
    };

    public static Option<bool> Verbose() => new(VerboseName)
    {
        Description = "Show stack traces and the client's own log on stderr.",
        Recursive = true,
    };

    public static Option<string?> Data() => new(DataName)
    {
        Description = "The target cluster's .cluster folder, or its parent. Default: the nearest one in or above the working directory.",
        HelpName = "DIR",
        Recursive = true,
    };

    public static T? ValueOf<T>(ParseResult parsed, string name) =>
        parsed.GetValue((Option<T>)parsed.RootCommandResult.Command.Options.Single(option => option.Name == name));
}

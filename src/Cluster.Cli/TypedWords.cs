using System.CommandLine;
using System.Text.RegularExpressions;

namespace Cluster.Cli;

/// <summary>
/// Rewrites the client library's messages in command-line terms: <c>--timeout</c> for the parameter <c>timeout</c>, and <c>cluster saga
/// start</c> for a grain method.
/// </summary>
internal static partial class TypedWords
{
    /// <summary>Parameters whose names are not those of the options or arguments that they come from.</summary>
    private static readonly Dictionary<string, string> Others = new(StringComparer.OrdinalIgnoreCase)
    {
        ["expectedVersion"] = "VERSION",
        ["jobId"] = "ID",
        ["json"] = "--state",
        ["maxCount"] = "--limit",
        ["output"] = "--out",
        ["paths"] = "PATH",
        ["sagaId"] = "ID",
        ["splitBytes"] = "--split-size",
        ["timeToLive"] = "--ttl",
        ["transaction"] = "NAME",
    };

    /// <summary>Rewrites a message for the CLI user.</summary>
    /// <param name="message">The message of an exception.</param>
    /// <param name="parsed">The command line, or null if parsing failed.</param>
    public static string Of(string message, ParseResult? parsed)
    {
        if (parsed is null)
            return message;

        message = GrainCall().Replace(message, $"'{UsageError.PathOf(parsed.CommandResult)}'");
        if (Parameter().Match(message) is not { Success: true } found)
            return message;

        // .NET adds the parameter at the end, and sometimes the value in a line of its own.
        var parameter = found.Groups["name"].Value;
        message = message[..found.Index].TrimEnd();
        if (Typed(parameter, parsed) is not { } typed || message.Contains(typed, StringComparison.Ordinal))
            return message;

        var subject = Regex.Match(message, $@"^{Regex.Escape(parameter)}( \('(?<value>[^']*)'\))? ", RegexOptions.IgnoreCase);
        return subject.Success
            ? $"{typed}{(subject.Groups["value"] is { Success: true } value ? $" {value}" : "")} {message[subject.Length..]}"
            : $"{typed}: {message}";
    }

    private static string? Typed(string parameter, ParseResult parsed)
    {
        var names = UsageError.Options(parsed.CommandResult).Select(option => option.Name)
            .Concat(parsed.CommandResult.Command.Arguments.Select(argument => argument.Name)).ToList();
        return names.Find(name => name.Replace("-", "").Equals(parameter, StringComparison.OrdinalIgnoreCase))
            ?? names.Find(name => name == Others.GetValueOrDefault(parameter));
    }

    /// <summary>A method of a grain and the grain it was called on, as the client library names them.</summary>
    [GeneratedRegex(@"(\w+\.)*I[A-Z]\w*\.\w+ on \S+")]
    private static partial Regex GrainCall();

    [GeneratedRegex(@"\s*\(Parameter '(?<name>[^']*)'\)")]
    private static partial Regex Parameter();
}

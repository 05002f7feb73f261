using System.CommandLine;
using System.CommandLine.Completions;
using System.CommandLine.Invocation;
using System.CommandLine.Parsing;
using System.Text.Json;

namespace Cluster.Cli;

/// <summary>A command-line error, described with the names that the user typed.</summary>
/// <param name="Command">The command as it is typed: <c>cluster lock show</c>.</param>
/// <param name="Message">The error message.</param>
/// <param name="Question">A suggested correction, if any.</param>
internal sealed record UsageError(string Command, string Message, string Question)
{
    /// <summary>Returns the first error in a command line, or null.</summary>
    public static UsageError? Find(ParseResult parsed, IReadOnlyList<string> args)
    {
        var command = parsed.CommandResult;
        if (parsed.Action is not ParseErrorAction && parsed.Action != command.Command.Action)
        {
            // A help request takes precedence over errors.
            return null;
        }

        var path = PathOf(command);
        if (UnknownOption(parsed, args) is { } option)
        {
            var question = Spelling.Question(option, Options(command).SelectMany(one => one.Aliases.Prepend(one.Name)));
            return new(
                path,
                $"There is no option {option}.",
                question.Length > 0 || command.Command.Arguments.Count == 0 ? question : "Put -- before a name that begins with a dash.");
        }

        if (parsed.Errors.Count == 0)
            return null;

        if (command.Command.TreatUnmatchedTokensAsErrors && parsed.UnmatchedTokens is [var word, ..])
        {
            return command.Command.Subcommands.Count > 0
                ? new(path, $"There is no command '{path} {word}'.", Spelling.Question(
                    $"{path} {word}", Paths(parsed.RootCommandResult.Command, "cluster"), word.Length))
                : new(
                    path,
                    $"Unexpected argument '{word}' for '{path}'.",
                    command.Command.Arguments.Count > 0 ? "Put quotes around a value that contains spaces." : "");
        }

        return command.Command.Action is null
            ? new(path, $"'{path}' needs a command: {string.Join(", ", Shown(command.Command).Select(child => child.Name))}.", "")
            : new(path, string.Join(" ", parsed.Errors.Select(Describe).Distinct()), "");
    }

    /// <summary>The options of a command and those that every command takes.</summary>
    public static IEnumerable<Option> Options(CommandResult command)
    {
        for (SymbolResult? at = command; at is not null; at = at.Parent)
        {
            foreach (var option in at is CommandResult { Command: var owner }
                ? owner.Options.Where(option => at == command || option.Recursive)
                : [])
            {
                yield return option;
            }
        }
    }

    public static string PathOf(CommandResult command) =>
        command.Parent is CommandResult parent ? $"{PathOf(parent)} {command.Command.Name}" : "cluster";

    /// <summary>
    /// Finds an unknown option, which the parser would accept as a pending argument, such as a lock name, a file or a program. Ignores the
    /// program's own arguments, and VALUE, which can be any string.
    /// </summary>
    private static string? UnknownOption(ParseResult parsed, IReadOnlyList<string> args)
    {
        var typed = args.TakeWhile(arg => arg != "--").ToHashSet(StringComparer.Ordinal);
        var taken = parsed.CommandResult.Children.OfType<ArgumentResult>()
            .Where(result => result.Argument.Name != "VALUE")
            .SelectMany(result => result.Argument.Name == "COMMAND" ? result.Tokens.Take(1) : result.Tokens)
            .Select(token => token.Value);
        var left = parsed.CommandResult.Command.TreatUnmatchedTokensAsErrors ? parsed.UnmatchedTokens : [];
        return taken.Concat(left).FirstOrDefault(word => LooksLikeAnOption(word) && typed.Contains(word))?.Split('=', ':')[0];
    }

    /// <summary>False for a negative number or a lone dash.</summary>
    private static bool LooksLikeAnOption(string word) =>
        word.StartsWith('-') && word.TrimStart('-') is [var first, ..] && char.IsAsciiLetter(first);

    private static IEnumerable<string> Paths(Command command, string path) =>
        Shown(command).SelectMany(child => Paths(child, $"{path} {child.Name}").Prepend($"{path} {child.Name}"));

    private static IEnumerable<Command> Shown(Command command) => command.Subcommands.Where(child => !child.Hidden);

    private static string Describe(ParseError error)
    {
        if (error.SymbolResult is ArgumentResult { Parent: CommandResult } missing
            && missing.Tokens.Count < missing.Argument.Arity.MinimumNumberOfValues)
        {
            return $"{missing.Argument.Name} is missing.";
        }

        var message = OneLine(error.Message);
        if ((error.SymbolResult as OptionResult ?? error.SymbolResult?.Parent as OptionResult) is not { } option)
            return message;

        var name = option.Option.Name;
        if (option.Tokens is not [var value, ..])
        {
            var what = option.Option.HelpName ?? "a value";
            return option.IdentifierToken is null ? $"{name} {what} is missing." : $"{name} needs {what}.";
        }

        var allowed = Values(option.Option);
        return allowed.Count > 0 && !allowed.Contains(value.Value, StringComparer.OrdinalIgnoreCase)
            ? $"{name} {value.Value} is not one of {string.Join(", ", allowed)}."
            : message.Contains(name, StringComparison.Ordinal) ? message : $"{name} {value.Value}: {message}";
    }

    /// <summary>An option's allowed values, if they are restricted.</summary>
    public static IReadOnlyList<string> Values(Option option)
    {
        var values = option.GetCompletions(CompletionContext.Empty).Select(value => value.Label);
        return [.. option.ValueType.IsEnum ? values.Select(JsonNamingPolicy.CamelCase.ConvertName) : values];
    }

    private static string OneLine(string message)
    {
        var words = string.Join(' ', message.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries));
        return words.EndsWith('.') ? words : words + ".";
    }
}

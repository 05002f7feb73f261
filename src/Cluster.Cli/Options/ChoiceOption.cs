using System.CommandLine;

namespace Cluster.Cli;

/// <summary>One of a few words, which the help lists.</summary>
internal class ChoiceOption : Option<string?>
{
    public ChoiceOption(string name, string[] choices, string description) : base(name)
    {
        Description = description;
        HelpName = string.Join('|', choices);
        AcceptOnlyFromAmong(choices);
    }
}

/// <summary>The name of a value of <typeparamref name="T"/>, in lowercase.</summary>
internal sealed class EnumOption<T>(string name, string description)
    : ChoiceOption(name, [.. Enum.GetNames<T>().Select(value => value.ToLowerInvariant())], description)
    where T : struct, Enum
{
    public T? Of(CommandContext context) => context.Arguments.GetValue(this) is { } text ? Enum.Parse<T>(text, ignoreCase: true) : null;
}

using System.CommandLine;
using System.CommandLine.Parsing;
using System.Globalization;

namespace Cluster.Cli;

/// <summary>An integer within a range, with a default.</summary>
internal sealed class IntegerOption : Option<int>
{
    public IntegerOption(string name, string helpName, int min, int max, int byDefault, string description) : base(name)
    {
        Description = description;
        HelpName = helpName;
        DefaultValueFactory = _ => byDefault;
        CustomParser = result => Parse(result, name, min, max) ?? 0;
    }

    /// <summary>Parses the value of an option or argument, with an error message that names no .NET type.</summary>
    public static int? Parse(ArgumentResult result, string name, int min, int max)
    {
        var text = result.Tokens[0].Value;
        if (int.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var number) && number >= min
            && number <= max)
        {
            return number;
        }

        result.AddError($"{name} {text} is not an integer from {min} to {max}.");
        return null;
    }
}

/// <summary>An integer within a range, which is null unless it is given.</summary>
internal sealed class NullableIntegerOption : Option<int?>
{
    public NullableIntegerOption(string name, string helpName, int min, int max, string description) : base(name)
    {
        Description = description;
        HelpName = helpName;
        CustomParser = result => IntegerOption.Parse(result, name, min, max);
    }
}

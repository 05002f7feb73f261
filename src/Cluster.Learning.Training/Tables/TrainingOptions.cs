using Cluster.Formats;

namespace Cluster.Learning.Training;

/// <summary>How the users of training and graphs set the options of all readers.</summary>
internal static class TrainingOptions
{
    public static string Explain(TableException fault) => fault is { IsNotText: true, InnerException: null }
        ? $"{fault.Message} The option is {Spell(ReadOption.Encoding)}."
        : fault.Explain(Spell);

    public static string Spell(ReadOption option) => option switch
    {
        ReadOption.Sheet => "TableOptions.Sheet, or --sheet",
        ReadOption.Header => "TableOptions.HasHeader, or --header or --no-header",
        ReadOption.Quoting => "TableOptions.Quoting, or --quoting on or off",
        ReadOption.Separator => "TableOptions.Separator, or --separator",
        ReadOption.DecimalSign => "TableOptions.DecimalSign, or --decimal",
        ReadOption.DateOrder => "TableOptions.DayFirst, or --date-order",
        _ => "TableOptions.Encoding, or --encoding",
    };
}

using System.Buffers;
using System.Globalization;
using System.Linq.Expressions;
using System.Numerics;
using System.Text;
using System.Text.Json;
using Cluster.Data.Pipelines;
using Cluster.Formats;

namespace Cluster.Silo.Tables;

/// <summary>Converts a property's values to those of a column's buffer.</summary>
internal sealed class ValueConversion(TableColumn column)
{
    private const int DecimalDigits = 28;
    private static readonly string[] Times = ["H:mm", "H:mm:ss.FFFFFFF"];
    private readonly int _places = TableTypes.AsDecimal(column.Type)?.Scale ?? 0;

    private readonly decimal? _limit = TableTypes.AsDecimal(column.Type) is var (precision, scale) && precision - scale <= DecimalDigits
        ? (decimal)BigInteger.Pow(10, precision - scale)
        : null;

    public Expression Of(Expression? property)
    {
        var stored = ColumnBuffer.For(column)!.GetType().GenericTypeArguments[0];
        var optional = typeof(Nullable<>).MakeGenericType(stored);
        var missing = Call(nameof(Missing), [stored]);
        if (property is null)
            return missing;

        var type = Nullable.GetUnderlyingType(property.Type) ?? property.Type;
        var value = Expression.Convert(property, type);
        Expression converted = column.Type switch
        {
            "string" => Call(nameof(Text), [], Expression.Convert(value, typeof(object))),
            "timestamp" or "timestamp_ntz" => Expression.Call(typeof(ValueConversion), nameof(InUtc), null, value),
            _ when stored == typeof(decimal) => Call(nameof(Exact), [], Expression.Convert(value, stored)),
            _ when stored != type && TableTypes.IsInteger(column.Type) =>
                Call(nameof(Narrow), [stored], Expression.Convert(value, typeof(long))),
            _ => Expression.Convert(value, stored),
        };
        converted = Expression.Convert(converted, optional);
        return type.IsValueType && type == property.Type
            ? converted
            : Expression.Condition(Expression.Equal(property, Expression.Constant(null, property.Type)), missing, converted);

        Expression Call(string method, Type[] types, params Expression[] arguments) =>
            Expression.Call(Expression.Constant(this), method, types, arguments);
    }

    /// <summary>A local time becomes UTC, so that the table does not depend on the silo's time zone.</summary>
    private static DateTime InUtc(DateTime time) =>
        time.Kind == DateTimeKind.Local ? time.ToUniversalTime() : DateTime.SpecifyKind(time, DateTimeKind.Utc);

    private static DateTime InUtc(DateTimeOffset time) => time.UtcDateTime;

    private static bool IsJson(ReadOnlyMemory<char> text)
    {
        try
        {
            JsonDocument.Parse(text, new JsonDocumentOptions { MaxDepth = int.MaxValue }).Dispose();
            return true;
        }
        catch (JsonException)
        {
            return false;
        }
    }

    private TStored? Missing<TStored>()
        where TStored : struct => column.IsNullable ? null : throw Unfit("null", "Give it a value in every row.");

    private TStored Narrow<TStored>(long value)
        where TStored : IBinaryInteger<TStored> => long.CreateTruncating(TStored.CreateSaturating(value)) == value
            ? TStored.CreateTruncating(value)
            : throw Unfit(value, "Create the table with a wider type.");

    private decimal Exact(decimal value) =>
        Math.Round(value, _places) != value ? throw Unfit(value, $"Round it to {_places} places, or create the table with more in SQL.")
        : Math.Abs(value) >= _limit ? throw Unfit(value, "Create the table with a wider type.")
        : Math.Round(value, _places);

    private ReadOnlyMemory<char> Text(object value)
    {
        var text = (value is Enum member ? EnumNames.NameOf(member) : value.ToString()).AsMemory();
        for (var rest = text.Span; rest.IndexOfAnyInRange('\uD800', '\uDFFF') is >= 0 and var at; rest = rest[(at + 2)..])
        {
            if (Rune.DecodeFromUtf16(rest[at..], out _, out _) != OperationStatus.Done)
                throw Unfit("an unpaired surrogate character", "Correct the string.");
        }

        return IsOfDeclaredType(text) ? text : throw Unfit($"'{text}'", "Correct the value, or make the column VARCHAR.");
    }

    /// <summary>Any other text would fail each query that reads the column.</summary>
    private bool IsOfDeclaredType(ReadOnlyMemory<char> text) => column.DeclaredType switch
    {
        "UUID" => (text.Length, Guid.TryParseExact(text.Span, text.Length == 32 ? "N" : "D", out _)) is (32 or 36, true),
        "TIME" => text.Span is "24:00:00"
            || TimeOnly.TryParseExact(text.Span, Times, CultureInfo.InvariantCulture, DateTimeStyles.None, out _),
        "JSON" => IsJson(text),
        _ => true,
    };

    private TableException Unfit(object value, string remedy) =>
        new($"The column '{column.Name}' is {column.QueryType}{(column.IsNullable ? "" : " NOT NULL")}, and cannot hold {value}. {remedy}");
}

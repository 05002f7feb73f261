extern alias platform;

using System.Globalization;
using PlatformHandler = platform::System.Runtime.CompilerServices.DefaultInterpolatedStringHandler;

namespace System.Runtime.CompilerServices;

// Formats this assembly's interpolated strings with the invariant culture. The compiler prefers it to the platform's type of that name.
//
// Our libraries run under the culture of the user's program, and no analyzer reports $"{number}". It would put 1,5 into SQL on a German
// machine, and a minus sign that is not ASCII on a Swedish one.
//
// This is no doc comment, because ASP.NET's OpenAPI support fails if two assemblies document a type of the same name.
[InterpolatedStringHandler]
internal ref struct DefaultInterpolatedStringHandler(int literalLength, int formattedCount)
{
    private PlatformHandler _text = new(literalLength, formattedCount, CultureInfo.InvariantCulture);

    public void AppendLiteral(string value) => _text.AppendLiteral(value);

    public void AppendFormatted<T>(T value) => _text.AppendFormatted(value);

    public void AppendFormatted<T>(T value, int alignment = 0, string? format = null) => _text.AppendFormatted(value, alignment, format);

    public void AppendFormatted(string? value) => _text.AppendFormatted(value);

    public void AppendFormatted(scoped ReadOnlySpan<char> value, int alignment = 0) => _text.AppendFormatted(value, alignment);

    public void AppendFormatted(object? value, int alignment = 0, string? format = null) => _text.AppendFormatted(value, alignment, format);

    public string ToStringAndClear() => _text.ToStringAndClear();
}

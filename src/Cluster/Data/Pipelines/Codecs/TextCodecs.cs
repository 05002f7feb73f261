namespace Cluster.Data.Pipelines;

/// <summary>Text in rows: its length, then UTF-8.</summary>
internal sealed class TextCodec : Codec<string?>
{
    private readonly RowWriter _text = new();

    public override void Write(RowWriter to, string? value)
    {
        if (value is null)
        {
            to.WriteCount(0);
            return;
        }

        _text.Length = 0;
        _text.WriteExactText(value);
        to.WriteCount(_text.Length + 1);
        to.Write(_text.Written);
    }

    public override string? Read(RowReader from)
    {
        var length = from.ReadCount();
        return length == 0 ? null : RowReader.TextOf(from.Read(length - 1));
    }
}

/// <summary>
/// Text within a key, in the order of its characters. See <see cref="RowWriter.WriteEnded"/>.
/// </summary>
internal sealed class TextKeyCodec : Codec<string?>
{
    private readonly RowWriter _text = new();

    public override void Write(RowWriter to, string? value)
    {
        to.Write((byte)(value is null ? 0 : 1));
        if (value is null)
            return;

        _text.Length = 0;
        _text.WriteExactText(value);
        to.WriteEnded(_text.Written);
    }

    public override string? Read(RowReader from)
    {
        if (from.ReadByte() == 0)
            return null;

        _text.Length = 0;
        while (true)
        {
            _text.Write(from.ReadUntil(0));
            if (from.ReadByte() == 0)
                return RowReader.TextOf(_text.Written);

            _text.Write((byte)0);
        }
    }
}

/// <summary>Encodes a string that is an entire key as plain UTF-8, as word counts do. Null is a byte that is invalid in UTF-8.</summary>
internal sealed class WholeTextCodec : Codec<string?>
{
    private const byte Null = 0xFF;

    public override void Write(RowWriter to, string? value)
    {
        if (value is null)
            to.Write(Null);
        else
            to.WriteExactText(value);
    }

    public override string? Read(RowReader from)
    {
        var text = from.ReadRest();
        return text is [Null] ? null : RowReader.TextOf(text);
    }
}

using Cluster.Silo.Registers.Protocol;

namespace Cluster.Silo.Registers.Layout;

/// <summary>
/// A <see cref="RegisterState"/>, as objects or as one array in the layout of the log. The array takes 120 bytes less, and the garbage
/// collector does not look into it. Neither form is ever changed.
/// </summary>
internal readonly struct PackedState
{
    /// <summary>Larger values stay unpacked, because each read of a packed state copies its value.</summary>
    private const int LargestPackedValue = 2048;

    private static readonly byte[] InitialBytes = new PackedState(RegisterState.Initial).Bytes(new ByteWriter()).ToArray();

    [ThreadStatic]
    private static ByteWriter? _writer;

    private readonly object _held;

    public PackedState(RegisterState state) => _held = state;

    private PackedState(byte[] bytes) => _held = bytes;

    /// <summary>See <see cref="RegisterState.Open"/>. A state with an accepted proposal is never packed.</summary>
    public Proposal? Open => (_held as RegisterState)?.Open;

    /// <summary>The decided value, without a copy.</summary>
    public ValueView Current
    {
        get
        {
            if (_held is RegisterState state)
                return new ValueView(state.Current);
            var reader = new ByteReader((byte[])_held);
            return ReadCurrent(ref reader);
        }
    }

    /// <summary>The value of the open proposal, or else the decided one.</summary>
    public ValueView Latest => Open is { } open ? new ValueView(open.Result) : Current;

    public bool IsPacked => _held is byte[];

    public bool IsInitial => _held is byte[] bytes ? bytes.AsSpan().SequenceEqual(InitialBytes) : RegisterState.Initial.Equals(_held);

    /// <summary>Reads the layout of the log. A state that <see cref="Pack"/> would pack is only checked and copied.</summary>
    /// <exception cref="FormatException">The state is malformed.</exception>
    public static PackedState Read(ref ByteReader reader)
    {
        var start = reader;
        var isSmall = ReadCurrent(ref reader).Value.Length <= LargestPackedValue;
        reader.ReadBallot();
        if (reader.ReadBoolean() || !isSmall)
        {
            reader = start;
            return new PackedState(reader.ReadState());
        }

        reader.ReadRecent();
        return new PackedState(start.Rest[..^reader.Rest.Length].ToArray());
    }

    public RegisterState Unpack()
    {
        if (_held is RegisterState state)
            return state;
        var reader = new ByteReader((byte[])_held);
        return reader.ReadState();
    }

    /// <summary>Packs the state into an array, unless it has an accepted proposal or a large value.</summary>
    public PackedState Pack() => _held is RegisterState { Accepted: null, Current.Value: null or { Length: <= LargestPackedValue } }
        ? new PackedState(Bytes(_writer ??= new ByteWriter()).ToArray())
        : this;

    /// <summary>The decided value or deletion; null when there is none.</summary>
    public (Carstamp Version, byte[]? Value)? Decided() =>
        Current is { IsBlank: false } current ? (current.Version, current.AsArray()) : null;

    /// <summary>The state in the layout of the log, valid until <paramref name="scratch"/> is used again.</summary>
    public ReadOnlySpan<byte> Bytes(ByteWriter scratch)
    {
        if (_held is not RegisterState state)
            return (byte[])_held;
        scratch.Clear();
        scratch.Write(state);
        return scratch.Written;
    }

    /// <summary>Appends the state in the layout of the log.</summary>
    public void WriteTo(ByteWriter writer)
    {
        if (_held is RegisterState state)
            writer.Write(state);
        else
            writer.WriteBytes((byte[])_held);
    }

    private static ValueView ReadCurrent(scoped ref ByteReader reader)
    {
        var version = reader.ReadCarstamp();
        reader.ReadInt64();
        var number = reader.ReadCompactInt64();
        var isPresent = reader.TryReadBytes(out var value);
        return new ValueView(version, number, isPresent, value);
    }
}

/// <summary>A <see cref="Versioned"/> value whose bytes are not copied.</summary>
internal readonly ref struct ValueView(Carstamp version, long madeAt, bool isPresent, ReadOnlySpan<byte> value)
{
    private readonly byte[]? _array;

    public ValueView(Versioned held)
        : this(held.Version, held.Author.Number, held.Value is not null, held.Value) => _array = held.Value;

    public Carstamp Version => version;

    /// <summary>See <see cref="OperationId.Number"/>.</summary>
    public long MadeAt => madeAt;

    public bool IsPresent => isPresent;

    public ReadOnlySpan<byte> Value { get; } = value;

    /// <summary>See <see cref="Versioned.IsBlank"/>.</summary>
    public bool IsBlank => !isPresent && version is { Writer: 0, Step: 0 };

    /// <summary>Returns the bytes, or null if the register is absent. Only a packed value is copied.</summary>
    public byte[]? AsArray() => isPresent ? _array ?? Value.ToArray() : null;
}

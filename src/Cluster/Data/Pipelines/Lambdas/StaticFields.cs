using System.Collections;
using System.Globalization;
using System.Reflection;
using System.Reflection.Emit;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Cluster.Data.Uploads;
using Microsoft.Extensions.Configuration;

namespace Cluster.Data.Pipelines;

/// <summary>
/// Gives functions the program's values of static fields. A plan has a hash of each value, and the value itself if it can be sent. A silo
/// that computes another hash sets the field, or refuses the plan. A field that its initializer alone has filled stays as it is.
/// </summary>
internal static class StaticFields
{
    private const BindingFlags Declared =
        BindingFlags.Instance | BindingFlags.Static | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    private const int MaxBytes = 64 << 10;

    /// <summary>A variable, field or property as the source names it.</summary>
    public static string NameOf(FieldInfo field) => field.IsStatic
        ? $"static field {TypeNames.Of(field.DeclaringType!)}.{field.Name.TrimStart('<').Split('>')[0]}"
        : $"variable '{field.Name}'";

    /// <summary>Describes a field, and follows the code that its value leads to. Null if the silos keep their own value.</summary>
    /// <param name="field">The field.</param>
    /// <param name="uses">The function that uses it.</param>
    /// <param name="isCall">Whether the function calls other systems. Its connections and their settings belong to the silo.</param>
    public static PlanStatic? Describe(FieldInfo field, FunctionUses uses, bool isCall)
    {
        object? value;
        try
        {
            value = field.GetValue(null);
        }
        catch (Exception e) when (e is TypeInitializationException or TargetInvocationException)
        {
            // The initializer needs something that only the silos have, so the program has no value.
            return null;
        }

        if (IsLazy(field) && value?.GetType().GetField("_factory", Declared)?.GetValue(value) is Delegate factory)
        {
            uses.Follow(factory.Method);
            return null;
        }

        HashSet<string> packages = [];
        var digest = new Digest(uses, packages);
        var hash = digest.Of(ValueOf(field));
        var bytes = digest.IsData ? Write(field.FieldType, value) : null;
        var filler = uses.Caches.GetValueOrDefault(field);
        var getter = filler is MethodInfo { IsStatic: true, IsGenericMethod: false } && filler.DeclaringType == field.DeclaringType
            && filler.GetParameters() is [] ? filler : null;
        var cannotBeSent = bytes is null && getter is null;
        var isCache = filler is not null && (value is null || cannotBeSent);
        var isConnection = field.IsInitOnly && (bytes is null || field.FieldType == typeof(string));
        var staysOnSilo = isCall && (isConnection || uses.Changed.Contains(field));
        return isCache || staysOnSilo
            ? null
            : new PlanStatic(null!, field.Name, hash, bytes, getter?.MetadataToken, [.. packages]);
    }

    /// <summary>Sets the fields that differ on this silo. Returns why one cannot be set, or null.</summary>
    public static string? Restore(PipelinePlan plan, IReadOnlyList<Assembly> assemblies)
    {
        var (reader, refusal) = (new PlanReader(assemblies), (string?)null);
        foreach (var wanted in plan.Statics ?? [])
        {
            if (wanted.Declaring.Assembly is null)
                return $"The static field {wanted.Name} does not belong to the pipeline's assemblies.";

            var field = reader.ReadType(wanted.Declaring, isLocal: true).GetField(wanted.Name, Declared)!;
            try
            {
                if (wanted.Getter is { } getter)
                    field.DeclaringType!.GetMethods(Declared).First(method => method.MetadataToken == getter).Invoke(null, null);

                if (new Digest(null, [.. wanted.Packages]).Of(ValueOf(field)) == wanted.Hash)
                    continue;
            }
            catch (Exception e) when (e is TypeInitializationException or TargetInvocationException)
            {
                refusal ??= Refusal(field, $"cannot be initialized on the silos: {e.GetBaseException().Message.TrimEnd('.')}");
                continue;
            }

            // Only an assembly that was loaded for this plan is collectible. Any other is shared with the silo's own program.
            if (wanted.Value is { } value && field.DeclaringType!.IsCollectible)
                Set(field, Values.Read(new CodecSet(forKeys: false), field.FieldType, value));
            else
                refusal ??= Refusal(field, "has another value on the silos than in your program, and cannot be sent to them");
        }

        return refusal;

        static string Refusal(FieldInfo field, string why) => $"The {NameOf(field)}, which a function uses, {why}. "
            + "Copy the data that you need into a local variable first, and use that.";
    }

    private static bool IsLazy(FieldInfo field) =>
        field.FieldType.IsGenericType && field.FieldType.GetGenericTypeDefinition() == typeof(Lazy<>);

    private static object? ValueOf(FieldInfo field) => field.GetValue(null) is var value && IsLazy(field) && value is not null
        ? field.FieldType.GetProperty(nameof(Lazy<>.Value))!.GetValue(value)
        : value;

    private static byte[]? Write(Type type, object? value)
    {
        try
        {
            return Values.Write(new CodecSet(forKeys: false), type, value) is { Length: <= MaxBytes } bytes ? bytes : null;
        }
        catch (CannotTravelException)
        {
            return null;
        }
    }

    /// <summary>Reflection refuses to set a read-only field, such as a list that the program has filled.</summary>
    private static void Set(FieldInfo field, object? value)
    {
        var set = new DynamicMethod(field.Name, null, [field.FieldType], restrictedSkipVisibility: true);
        var code = set.GetILGenerator();
        code.Emit(OpCodes.Ldarg_0);
        code.Emit(OpCodes.Stsfld, field);
        code.Emit(OpCodes.Ret);
        set.Invoke(null, [value]);
    }

    /// <summary>Hashes an object graph alike in every process. Objects of .NET count only by their known settings.</summary>
    private sealed class Digest(FunctionUses? uses, HashSet<string> packages)
    {
        private readonly Dictionary<object, ulong?> _known = new(ReferenceEqualityComparer.Instance);
        private readonly Dictionary<Type, FieldInfo[]> _fields = [];

        /// <summary>False if the graph has a cycle, or a sequence that may never end.</summary>
        public bool IsData { get; private set; } = true;

        public ulong Of(object? value) => value switch
        {
            null => 0,
            string text => CallHashes.OfText(text),
            DateTime or DateTimeOffset or TimeOnly => Of(((IFormattable)value).ToString("O", CultureInfo.InvariantCulture)),
            ValueType when value.GetType() is { IsGenericType: false } type && (type.IsEnum || PlanWriter.IsPlatform(type.Assembly)) =>
                Of(Convert.ToString(value, CultureInfo.InvariantCulture)),
            Uri or Version or TimeZoneInfo or MemberInfo or JsonNode or StringBuilder => Of(value.ToString()),
            Regex regex => Of($"{regex.Options} {regex}"),
            IConfiguration settings => Of(string.Join('\n', settings.AsEnumerable())),
            Encoding encoding => Of(encoding.WebName),
            CultureInfo formats => Of(Cultures.Describe(formats)),
            NumberFormatInfo formats => Of((formats.NumberDecimalSeparator, formats.NumberGroupSeparator)),
            StringComparer comparer => Of((comparer.Equals("a", "A"), comparer.Compare("a", "B") < 0)),
            JsonSerializerOptions json => Of((json.PropertyNameCaseInsensitive, json.PropertyNamingPolicy?.ConvertName("OneTwo"),
                json.NumberHandling, json.IncludeFields, json.WriteIndented, json.DefaultIgnoreCondition, json.Converters.Count)),
            Array array when array.GetType().GetElementType()!.IsPrimitive => BitConverter.ToUInt64(SHA256.HashData(
                MemoryMarshal.CreateReadOnlySpan(ref MemoryMarshal.GetArrayDataReference(array), Buffer.ByteLength(array)))),
            _ => OfObject(value),
        };

        private ulong OfObject(object value)
        {
            if (!_known.TryAdd(value, null))
            {
                IsData &= _known[value] is not null;
                return _known[value] ?? 1;
            }

            RuntimeHelpers.EnsureSufficientExecutionStack();
            var type = value.GetType();
            uses?.See(type);
            var hash = PlanWriter.IsPlatform(type.Assembly) ? 1 : Of(type.Name);
            foreach (var function in (value as Delegate)?.GetInvocationList() ?? [])
            {
                uses?.Follow(function.Method);
                hash = CallHashes.Mix(hash, Of((function.Method.Name, function.Target)));
            }

            var isCounted = value is ICollection || Implements(type, typeof(IReadOnlyCollection<>));
            if (value is IEnumerable items && isCounted && !type.IsValueType)
                hash = CallHashes.Mix(hash, OfItems(items));
            else
                IsData &= value is not IEnumerable;

            if (!_fields.TryGetValue(type, out var fields))
                _fields[type] = fields = [.. FieldsOf(type)];

            foreach (var field in fields)
                hash = CallHashes.Mix(hash, Of(field.GetValue(value)));

            return (_known[value] = hash).Value;
        }

        private ulong OfItems(IEnumerable items)
        {
            // The order in a set or a dictionary may differ between processes.
            var isUnordered = items is IDictionary || Implements(items.GetType(), typeof(ISet<>));
            var hash = Of(Lookups.ComparerOf(items));
            foreach (var item in items)
                hash = isUnordered ? hash + CallHashes.Mix(1, Of(item)) : CallHashes.Mix(hash, Of(item));

            return hash;
        }

        private static bool Implements(Type type, Type generic) => type.GetInterfaces().Any(known => known.Name == generic.Name);

        private IEnumerable<FieldInfo> FieldsOf(Type? type)
        {
            if (type is null)
                return [];

            // A silo cannot tell the program's packages from its projects, so the plan names them.
            var assembly = type.Assembly.GetName().Name!;
            if (uses is not null && !PlanWriter.IsPlatform(type.Assembly) && LocalAssembly.IsLibrary(type.Assembly))
                packages.Add(assembly);

            var fields = type.GetFields(Declared & ~BindingFlags.Static).OrderBy(field => field.Name, StringComparer.Ordinal).ToList();
            var isOpen = PlanWriter.IsPlatform(type.Assembly)
                ? type.IsValueType || type.IsAssignableTo(typeof(ITuple))
                : !packages.Contains(assembly) || fields.TrueForAll(field => field.IsPublic || field.Name[0] == '<');
            return fields.Where(field => isOpen && !field.Name.StartsWith("<>", StringComparison.Ordinal)).Concat(FieldsOf(type.BaseType));
        }
    }
}

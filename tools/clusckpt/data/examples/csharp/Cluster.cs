// The implementation under test: a cluster in memory that captures each change at once.
// Replace the bodies of its public methods with calls to your product.
using System.Text.Json.Nodes;

// Names ignore case, as in the registry.
class ByName<T>() : Dictionary<string, T>(StringComparer.OrdinalIgnoreCase);

// Values by name. Each is a string, an unsigned DWORD, or {"type": "REG_BINARY", "hex": "00ff"}.
// RegistryKey.GetValue returns a DWORD as int, so cast it to uint. Use Convert.ToHexString.
sealed class Key : ByName<JsonNode>;

// Keys by their full path below HKEY_LOCAL_MACHINE.
sealed class Tree : ByName<Key>;

sealed class Cluster
{
    const int Success = 0;
    const int FileNotFound = 2;
    const int ResourceNotFound = 5007;
    const int GroupNotFound = 5013;

    sealed class Resource(string group)
    {
        public string Group { get; } = group;
        public ByName<Tree?> Copies { get; } = new(); // by root
        public bool IsOnline { get; set; }
    }

    readonly ByName<Tree> registries = new();
    readonly ByName<string> owners = new();
    readonly ByName<Resource> resources = new();

    public void AddNode(string node) => registries[node] = new Tree();

    public void AddGroup(string group, string owner) => owners[group] = owner;

    public void AddResource(string name, string group, IEnumerable<string> roots)
    {
        resources[name] = new Resource(group);
        foreach (var root in roots)
            resources[name].Copies[root] = Snapshot(owners[group], root);
    }

    public void CreateKey(string node, string key)
    {
        if (registries[node].TryAdd(key, new Key()) && key.Contains('\\'))
            CreateKey(node, key[..key.LastIndexOf('\\')]);
    }

    public int SetValue(string node, string key, string name, JsonNode value)
    {
        CreateKey(node, key);
        registries[node][key][name] = value;
        Capture(node, key);
        return Success;
    }

    public int DeleteValue(string node, string key, string name)
    {
        if (!registries[node].TryGetValue(key, out var values)) return FileNotFound;
        if (!values.Remove(name)) return FileNotFound;
        Capture(node, key);
        return Success;
    }

    public int Online(string name)
    {
        if (!resources.TryGetValue(name, out var resource)) return ResourceNotFound;
        if (!resource.IsOnline) Start(resource);
        return Success;
    }

    public int Offline(string name)
    {
        if (!resources.TryGetValue(name, out var resource)) return ResourceNotFound;
        resource.IsOnline = false;
        return Success;
    }

    public int Move(string group, string node)
    {
        if (!owners.TryGetValue(group, out var owner)) return GroupNotFound;
        if (Same(owner, node)) return Success;
        var moving = Running().Where(resource => Same(resource.Group, group)).ToList();
        moving.ForEach(resource => resource.IsOnline = false);
        owners[group] = node;
        moving.ForEach(Start);
        return Success;
    }

    public int WaitForCaptures() => Success; // No capture is ever delayed.

    public bool HasResource(string name) => resources.ContainsKey(name);

    public string State(string name) => resources[name].IsOnline ? "Online" : "Offline";

    public string Owner(string group) => owners[group];

    public Tree? StoredCopy(string name, string root) =>
        resources.GetValueOrDefault(name)?.Copies.GetValueOrDefault(root);

    // Returns these keys with all their subkeys and values. What is left out is absent.
    public Tree ReadTrees(string node, IEnumerable<string> keys)
    {
        var tree = new Tree();
        foreach (var (path, values) in registries[node])
        {
            if (keys.Any(key => IsUnder(path, key))) tree[path] = Clone(values);
        }
        return tree;
    }

    void Start(Resource resource)
    {
        foreach (var (root, copy) in resource.Copies)
        {
            if (copy is not null) Restore(owners[resource.Group], root, copy);
        }
        resource.IsOnline = true;
    }

    void Restore(string node, string root, Tree copy)
    {
        foreach (var path in ReadTrees(node, [root]).Keys) registries[node].Remove(path);
        CreateKey(node, root);
        foreach (var (path, values) in copy) registries[node][path] = Clone(values);
        Capture(node, root); // Another resource may share the key.
    }

    void Capture(string node, string changed)
    {
        foreach (var resource in Running().Where(resource => Same(owners[resource.Group], node)))
        {
            foreach (var (root, copy) in resource.Copies.ToList())
            {
                if (IsUnder(changed, root) || IsUnder(root, changed))
                    resource.Copies[root] = Snapshot(node, root) ?? copy;
            }
        }
    }

    IEnumerable<Resource> Running() => resources.Values.Where(resource => resource.IsOnline);

    Tree? Snapshot(string node, string root) =>
        registries[node].ContainsKey(root) ? ReadTrees(node, [root]) : null;

    static Key Clone(Key values)
    {
        var clone = new Key();
        foreach (var (name, value) in values) clone[name] = value;
        return clone;
    }

    static bool Same(string first, string second) =>
        first.Equals(second, StringComparison.OrdinalIgnoreCase);

    static bool IsUnder(string key, string root) =>
        $"{key}\\".StartsWith($"{root}\\", StringComparison.OrdinalIgnoreCase);
}

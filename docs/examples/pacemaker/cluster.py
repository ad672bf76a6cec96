"""Operate Pacemaker. Each operation returns only when the cluster has finished it.

A resource is a Pacemaker resource of the type Replicator. A Pacemaker group has no node while it
is stopped, so a group here is a Dummy resource that always runs, and its members follow it.
"""

import json
import shutil
from xml.etree import ElementTree as ET

from agent import Agent
from lab import NODES, LabError, wait_until

OPTIONS = {
    "stonith-enabled": "false",  # no fencing: a crashed node of the lab is certain to be dead
    "no-quorum-policy": "ignore",
    "dc-deadtime": "10s",
    "load-threshold": "10000%",  # Pacemaker would otherwise slow down when the host is busy
    "pe-input-series-max": "0",
}


def add(parent, tag, identifier, attributes=()):
    return ET.SubElement(parent, tag, dict(attributes), id=identifier)


def add_settings(parent, tag, settings):
    identifier = f"{parent.get('id', parent.tag)}.{tag}"
    element = add(parent, tag, identifier)
    for name, value in settings.items():
        add(element, "nvpair", f"{identifier}.{name}", {"name": name, "value": value})


class Configuration:
    """The XML configuration of a Pacemaker cluster, at first without resources."""

    def __init__(self):
        self.xml = ET.Element("configuration")
        add_settings(ET.SubElement(self.xml, "crm_config"), "cluster_property_set", OPTIONS)
        nodes = ET.SubElement(self.xml, "nodes")
        for number, node in enumerate(NODES, start=1):
            add(nodes, "node", str(number), {"uname": node})
        self.resources = ET.SubElement(self.xml, "resources")
        self.constraints = ET.SubElement(self.xml, "constraints")
        for section, settings in (
            ("rsc_defaults", {"resource-stickiness": "1000"}),  # no failback
            ("op_defaults", {"timeout": "120s"}),
        ):
            add_settings(ET.SubElement(self.xml, section), "meta_attributes", settings)

    def constrain(self, tag, attributes):
        add(self.constraints, tag, f"constraint.{len(self.constraints)}", attributes)

    def add_group(self, name, owner):
        kind = {"class": "ocf", "provider": "pacemaker", "type": "Dummy"}
        add(self.resources, "primitive", name, kind)
        self.constrain("rsc_location", {"rsc": name, "node": owner, "score": "100"})

    def add_member(self, name, group, agent, after=()):
        """Add a stopped resource to a group. It starts after the resources in `after`."""
        kind = {"class": "ocf", "provider": "lab", "type": agent}
        primitive = add(self.resources, "primitive", name, kind)
        add_settings(primitive, "meta_attributes", {"target-role": "Stopped"})
        self.constrain("rsc_colocation", {"rsc": name, "with-rsc": group, "score": "INFINITY"})
        for first in after:
            self.constrain("rsc_order", {"first": first, "then": name})
        return primitive


class Cluster:
    def __init__(self, lab):
        self.lab = lab
        self.agents = {node: Agent(lab.folder, node) for node in NODES}

    def command(self, *command, stdin=""):
        if not (nodes := self.lab.running_nodes()):
            message = "both nodes are down"
            raise LabError(message)
        return self.lab.run_on(nodes[0], *command, stdin=stdin)

    def status(self):
        return ET.fromstring(self.command("crm_mon", "--output-as=xml", "--inactive"))  # noqa: S314 - from our own nodes

    def locations(self):
        """Return the node of each resource that is running."""
        resources = self.status().iterfind("resources/resource")
        return {resource.get("id"): node.get("name") for resource in resources for node in resource}

    def states(self):
        """Return the Windows name of each resource's state."""
        names = {"Started": "Online", "Starting": "OnlinePending", "Stopping": "OfflinePending"}
        return {
            resource.get("id"): "Failed"
            if resource.get("failed") == "true"
            else names.get(resource.get("role"), "Offline")
            for resource in self.status().iterfind("resources/resource")
        }

    def settle(self):
        """Wait until Pacemaker has nothing left to do."""

        def is_idle():
            # In Pacemaker 2.1.5, --wait returns as soon as the last action has begun.
            self.command("crm_resource", "--wait")
            return all(
                resource.get("role") in {"Started", "Stopped"} and not resource.get("pending")
                for resource in self.status().iter("resource")
            )

        wait_until(is_idle, "Pacemaker to finish", interval=0.5)

    def wait_for_members(self):
        """Wait until Pacemaker has noticed which nodes are up, and has acted on it."""

        def has_noticed():
            try:
                status = self.status()
            except LabError:  # Pacemaker is still starting
                return False
            online = [node.get("name") for node in status.iterfind("nodes/node[@online='true']")]
            has_leader = status.find("summary/current_dc[@present='true']") is not None
            return has_leader and sorted(online) == self.lab.running_nodes()

        wait_until(has_noticed, "the membership to change", interval=1)
        self.settle()

    def configure(self, configuration):
        xml = ET.tostring(configuration.xml, encoding="unicode")
        self.command("cibadmin", "--replace", "--scope=configuration", "--xml-pipe", stdin=xml)
        self.settle()

    def clear(self):
        """Start every node and remove every resource, whatever an earlier run left behind."""
        for node in NODES:
            if not self.lab.pid(node):
                self.lab.start(node)
        self.wait_for_members()
        self.configure(Configuration())  # before the data goes, because a stop captures
        shutil.rmtree(self.lab.folder / "store", ignore_errors=True)
        for agent in self.agents.values():
            agent.registry.delete_tree("")

    def prepare(self, design, registry, variant):
        """Write the registries and stored copies of a design, and return its configuration."""
        self.clear()
        (self.lab.folder / "variant").write_text(variant)
        for node, keys in registry.items():
            for key, values in keys.items():
                self.agents[node].registry.create_key(key)
                for name, value in values.items():
                    self.agents[node].registry.set_value(key, name, value)

        configuration = Configuration()
        owners = {group["name"]: group.get("owner") or NODES[0] for group in design["groups"]}
        for group, owner in owners.items():
            configuration.add_group(group, owner)
        for resource in design["resources"]:
            name, group = resource["name"], resource["group"]
            roots = [checkpoint["key"] for checkpoint in resource.get("registry_checkpoints", [])]
            (self.lab.folder / "store" / name).mkdir(parents=True)
            (self.lab.folder / "store" / name / "roots.json").write_text(json.dumps(roots))
            self.agents[owners[group]].capture(name)
            configuration.add_member(name, group, "Replicator", resource.get("dependencies", []))
        return configuration

    def set_role(self, role, resources):
        """Start or stop resources, in one change of the configuration."""
        update = ET.Element("resources")
        for name in resources:
            add_settings(add(update, "primitive", name), "meta_attributes", {"target-role": role})
        xml = ET.tostring(update, encoding="unicode")
        self.command("cibadmin", "--modify", "--scope=resources", "--xml-pipe", stdin=xml)
        self.settle()

    def move(self, group, node):
        self.command("crm_resource", "--move", "--resource", group, "--node", node)
        self.settle()
        self.command("crm_resource", "--clear", "--resource", group)  # or it would fail back

    def fail(self, resource):
        node = self.locations()[resource]
        agent = self.agents[node]

        def start_time():
            with agent.registry.locked():
                marker = agent.running / resource
                return marker.read_text() if marker.exists() else None

        before = start_time()
        self.command("crm_resource", "--fail", "--resource", resource, "--node", node)
        # Until Pacemaker has recorded the failure, it looks as if it had nothing to do.
        wait_until(lambda: start_time() != before, f"{resource} to stop")
        self.settle()

    def crash(self, node):
        self.lab.crash(node)
        self.wait_for_members()

    def join(self, node):
        self.lab.start(node)
        self.wait_for_members()

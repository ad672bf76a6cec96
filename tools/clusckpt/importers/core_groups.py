"""Recognise the groups that the cluster creates for itself. They are not roles.

The translated names are our own, and were not compared with Windows.
"""

import re
from typing import Final

from clusckpt_model.names import fold

CORE_GROUP_TYPES: Final = frozenset(
    {"cluster", "1"}
    | {"availablestorage", "2"}
    | {"clustersharedvolume", "4"}
    | {"clusterstoragepool", "5"}
    | {"coresddc", "123"}
)
"""The values of GroupType in lower case. JSON and WMI have the number in place of the name."""

_NAMES_BY_LANGUAGE: Final = {
    "English": ("Cluster Group", "Available Storage", "SDDC Group"),
    "Chinese, simplified": ("群集组", "可用存储"),
    "Chinese, traditional": ("叢集群組", "可用的存放裝置", "可用存放裝置"),
    "Czech": ("Skupina clusteru", "Úložiště k dispozici", "Dostupné úložiště"),
    "Dutch": ("Clustergroep", "Beschikbare opslag", "Beschikbare opslagruimte"),
    "French": (
        "Groupe du cluster",
        "Groupe de clusters",
        "Groupe de cluster",
        "Stockage disponible",
    ),
    "German": ("Clustergruppe", "Verfügbarer Speicher"),
    "Hungarian": ("Fürtcsoport", "Rendelkezésre álló tár"),
    "Italian": (
        "Gruppo cluster",
        "Archiviazione disponibile",
        "Spazio di archiviazione disponibile",
    ),
    "Japanese": ("クラスター グループ", "クラスタ グループ", "使用可能記憶域", "使用可能な記憶域"),
    "Korean": ("클러스터 그룹", "사용 가능한 저장소", "사용 가능한 스토리지"),
    "Polish": ("Grupa klastra", "Dostępny magazyn"),
    "Portuguese": (
        "Grupo de Clusters",
        "Grupo de Cluster",
        "Grupo do Cluster",
        "Armazenamento Disponível",
    ),
    "Russian": ("Кластерная группа", "Группа кластера", "Доступное хранилище"),
    "Spanish": ("Grupo de clústeres", "Grupo de clúster", "Almacenamiento disponible"),
    "Swedish": ("Klustergrupp", "Tillgängligt lagringsutrymme"),
    "Turkish": ("Küme Grubu", "Kullanılabilir Depolama"),  # noqa: RUF001 - a dotless i
}
"""Our own translations, not a published list. A name that is missing only prevents a pass."""

CORE_GROUP_NAMES: Final = tuple(name for names in _NAMES_BY_LANGUAGE.values() for name in names)


def _comparable(name: str) -> str:
    """Mask the accented letters of a Latin name, because a wrong code page changes them."""
    is_latin = re.search("[A-Za-z]", name)
    return fold(re.sub(r"(?:[^ -~]|\?)+", "?", name) if is_latin else name)


_COMPARABLE_NAMES: Final = frozenset(map(_comparable, CORE_GROUP_NAMES))


def is_core_group_name(name: str) -> bool:
    """Return whether a name is that of a core group in some language.

    >>> is_core_group_name("Verf?gbarer Speicher"), is_core_group_name("Cluster Group 2")
    (True, False)
    """
    return _comparable(name) in _COMPARABLE_NAMES
